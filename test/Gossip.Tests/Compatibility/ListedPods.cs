using Gossip.Tests.Wire;

namespace Gossip.Tests.Compatibility;

/// <summary>Nodes of any version in processes of their own, with a file that lists them all, as a platform does.</summary>
internal sealed class ListedPods : IAsyncDisposable
{
    private readonly string _list = Path.GetTempFileName(), _cluster = $"pods-{Guid.NewGuid():N}";
    private readonly List<ReleasedNode> _running = [];

    /// <summary>The program of test/Programs/Gossip.Compatibility, built with the present source.</summary>
    public static string Today { get; } = Path.Combine(
        RepositoryFile.Folder,
        "test/Programs/Gossip.Compatibility",
        Path.GetRelativePath(Path.Combine(RepositoryFile.Folder, "test", "Gossip.Tests"), AppContext.BaseDirectory),
        "Gossip.Compatibility.dll");

    /// <summary>Kills nodes, starts one for each program, and then changes the list. Returns the new nodes.</summary>
    public async Task<List<ReleasedNode>> ChangeAsync(List<ReleasedNode> lost, params string[] programs)
    {
        await KillAsync(lost);
        foreach (var program in programs)
        {
            _running.Add(await ReleasedNode.StartPodAsync(program, _cluster, _list));
        }

        await File.WriteAllLinesAsync(_list, _running.Select(static node => node.Address));
        return _running[^programs.Length..];
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync([.. _running]);
        File.Delete(_list);
    }

    private Task KillAsync(List<ReleasedNode> nodes)
    {
        _running.RemoveAll(nodes.Contains);
        return Task.WhenAll(nodes.Select(static node => node.DisposeAsync().AsTask()));
    }
}
