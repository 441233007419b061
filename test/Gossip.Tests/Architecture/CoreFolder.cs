namespace Gossip.Tests.Architecture;

/// <summary>The layer and the module of a file in <c>src/Gossip</c>. A layer without modules is its own.</summary>
internal sealed record CoreFolder(string Layer, string Module)
{
    public static CoreFolder Of(string relativePath) => relativePath.Split('/', '\\') switch
    {
        [var layer, var module, _, ..] when layer is not ("Node" or "Hosting" or "bin" or "obj") => new(layer, module),
        var path => new(path[0], path[0]),
    };
}
