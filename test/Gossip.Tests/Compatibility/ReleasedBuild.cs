namespace Gossip.Tests.Compatibility;

/// <summary>The builds of released commits, which the tests of a class share.</summary>
public sealed class ReleasedBuild : IDisposable
{
    private readonly Dictionary<string, ReleasedSource> _sources = [];

    /// <summary>Gets the path of the program. The first call builds it.</summary>
    public async Task<string> GetAssemblyAsync(string commit) =>
        (_sources.GetValueOrDefault(commit) ?? (_sources[commit] = await ReleasedSource.BuildAsync(commit))).Assembly;

    public void Dispose() => _sources.Values.ToList().ForEach(static source => source.Dispose());
}
