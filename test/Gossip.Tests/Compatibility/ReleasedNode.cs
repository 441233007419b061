namespace Gossip.Tests.Compatibility;

/// <summary>A node of a released version, in a process of its own: it gets its orders line by line.</summary>
internal sealed class ReleasedNode : IAsyncDisposable
{
    private readonly TestProcess _process;

    private ReleasedNode(TestProcess process) => _process = process;

    public NodeId Id { get; private set; }

    public string Address { get; private set; } = "";

    public static Task<ReleasedNode> StartAsync(string assembly, string cluster, string key, params string[] seeds) =>
        RunAsync([assembly, "node", cluster, key, .. seeds]);

    public static Task<ReleasedNode> StartClientAsync(string assembly, string cluster, string key, string seed) =>
        RunAsync([assembly, "client", cluster, key, seed]);

    public static Task<ReleasedNode> StartPodAsync(string assembly, string cluster, string list) => RunAsync([assembly, "pod", cluster, list]);

    private static async Task<ReleasedNode> RunAsync(string[] arguments)
    {
        var node = new ReleasedNode(TestProcess.Start("dotnet", arguments));
        try
        {
            var line = (await node._process.ReadLineAsync()).Split(' ');
            (node.Id, node.Address) = (NodeId.Parse(line[0]), line[1]);
            return node;
        }
        catch
        {
            await node.DisposeAsync();
            throw;
        }
    }

    public async Task<string> DoAsync(string order)
    {
        await _process.WriteLineAsync(order);
        return await _process.ReadLineAsync();
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();
}
