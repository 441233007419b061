using System.Text;
using Gossip.Coordination;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>Starts and uses the nodes of a <see cref="LocalCluster"/> that share locks and a store.</summary>
internal static class CoordinationNodes
{
    public const int Voters = 3;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Starts three voters, and waits for their table. They end at once, because many tests end with locks held.</summary>
    public static Task<LocalCluster> StartAsync(bool isDurable = false) => new LocalCluster { StopsAtOnce = true }.SetUpAsync(async nodes =>
    {
        await nodes.StartVotersAsync(isDurable);

        // The first user chooses the voters of the lock store among the nodes whose stores it knows.
        foreach (var node in nodes.Nodes)
        {
            await Awaiting.UntilAsync(async () =>
                (await node.GetTableStatusAsync(Token)).Voters.Count(static voter => voter is { State: TableVoterState.Serving, IsDurable: not null })
                == Voters);
        }
    });

    public static async Task StartVotersAsync(this LocalCluster nodes, bool isDurable)
    {
        for (var i = 0; i < Voters; i++)
        {
            await nodes.StartVoterAsync(i, isDurable);
        }

        await nodes[0].Table.ReadAllAsync(Token);
    }

    public static Task<GossipNode> StartVoterAsync(this LocalCluster nodes, int index, bool isDurable) =>
        nodes.AddAsync(options => options.Table = new TableOptions { InitialNodes = Voters, DataDirectory = isDurable ? nodes.DirectoryOf(index) : null });

    public static Task<GossipNode> StartClientAsync(this LocalCluster nodes) =>
        nodes.AddAsync(options => (options.Client, options.Table) = (true, new TableOptions()));

    public static async Task<CoordinationResult> SetAsync(GossipNode node, string key, string value) =>
        await node.Coordination.WriteAsync(new WriteStore([], [new SetEntry(key, PayloadKind.Text, Encoding.UTF8.GetBytes(value))]), Token);

    public static async Task<string?> GetAsync(GossipNode node, string key) =>
        (await node.Store.GetAsync(key, Token))?.ReadText();

    /// <summary>The node that counts the leases.</summary>
    public static async Task<GossipNode> CoordinatorAsync(this LocalCluster nodes)
    {
        GossipNode? coordinator = null;
        await Awaiting.UntilAsync(async () =>
        {
            foreach (var node in nodes.Nodes)
            {
                coordinator = node.CoordinationOrNull?.Host is { } host && await host.Register.Pump.InvokeAsync(static (engine, _) => engine.IsLeading, Token)
                    ? node
                    : coordinator;
            }

            return coordinator is not null;
        });
        return coordinator!;
    }

    public static async Task<IHeldLock> LockAsync(GossipNode node, string name = "job") =>
        (await node.Coordination.AcquireAsync(name, LockSharing.Exclusive, Timeout.InfiniteTimeSpan, Token))!;
}
