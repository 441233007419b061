using Gossip.Tests.Security;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node.Registers;

/// <summary>Real nodes shut down in order, down to the last one, and start again. Covers how <c>RegisterHost</c> leaves the register.</summary>
[Virtual]
public sealed class TableScalingTests : IAsyncDisposable
{
    private const int First = 3;
    private readonly LocalCluster _cluster = new() { StopsAtOnce = true };
    private readonly SortedDictionary<int, GossipNode> _nodes = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Table_survives_replacing_all_nodes_and_scaling_down_to_one(bool isDurable)
    {
        await StartAsync(isDurable, 0, 1, 2);
        await Awaiting.UntilAsync(async () => (await _nodes[2].GetTableStatusAsync(Token)).Voters.Length == First);
        await WriteAsync("three");
        await StartAsync(isDurable, 3, 4, 5);

        foreach (var node in new[] { 0, 1, 2 })
        {
            await StopAsync(node);
            await WriteAsync($"without {node}");
        }

        await Task.WhenAll(StopAsync(3), StopAsync(5));
        await WriteAsync("one");
        if (isDurable)
        {
            await StopAsync(4);
        }

        await StartAsync(isDurable, 5, 3, 4, 0);
        await WriteAsync("four");
        Assert.Equal(["four", "one", "three", "without 0", "without 1", "without 2"], (await _nodes[0].Table.ReadAllAsync(Token)).Rows.Select(row => row.Key));
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 0)]
    [Real]
    public async Task Stop_without_time_warns_only_if_the_table_needs_the_node(int node, int warnings)
    {
        var logs = new LogLines();
        await StartAsync(isDurable: false, logs, founders: 1, 0);
        await WriteAsync("a");
        await StartAsync(isDurable: false, logs, founders: 1, 1); // two nodes have one voter, the first one

        // The other node stands still. On a busy machine, it could otherwise take the seat before the stop looks at its token.
        using var hasStopped = new ManualResetEventSlim();
        var isHeld = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var token = Token;
        var holding = Task.Run(() => _nodes[1 - node].TableOrNull!.Agreement.Pump.InvokeAsync(
            (_, _) =>
            {
                isHeld.SetResult();
                return hasStopped.Wait(Timeout.Infinite, token);
            },
            token), token);
        await isHeld.Task.WaitAsync(token);

        await _nodes[node].StopAsync(new CancellationToken(canceled: true));

        hasStopped.Set();
        await holding;
        Assert.Equal(warnings, logs.Count("before another node has replaced it"));
    }

    /// <summary>Starts nodes with the same options, as one deployment does. Nodes that run already are unchanged.</summary>
    private Task StartAsync(bool isDurable, params int[] nodes) => StartAsync(isDurable, logs: null, First, nodes);

    private async Task StartAsync(bool isDurable, LogLines? logs, int founders, params int[] nodes)
    {
        foreach (var node in nodes.Except(_nodes.Keys.ToList()))
        {
            var options = _cluster.Options(_cluster.AddSeeds);
            options.NodeId = $"node-{node}";
            options.Table = new TableOptions { InitialNodes = founders, DataDirectory = isDurable ? _cluster.DirectoryOf(node) : null };
            _nodes.Add(node, await _cluster.AddAsync(options, logs));
        }
    }

    private async Task StopAsync(int node)
    {
        _nodes.Remove(node, out var stopped);
        await stopped!.StopAsync(Token);
    }

    /// <summary>Writes by the first node, within the time of one call to the table.</summary>
    private async Task WriteAsync(string key)
    {
        var table = _nodes.Values.First().Table;
        Assert.True(await table.InsertRowAsync(key, new byte[1], (await table.ReadAllAsync(Token)).Version, cancellationToken: Token));
    }
}
