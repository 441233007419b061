using System.Text;
using Gossip.Coordination;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>Real nodes on loopback that share locks and a store.</summary>
internal sealed class CoordinationNodes : IAsyncDisposable
{
    public const int Voters = 3;

    private readonly string? _directory;

    public CoordinationNodes(bool isDurable = false) => _directory = isDurable ? Directory.CreateTempSubdirectory("gossip-locks-").FullName : null;

    public LocalCluster Cluster { get; } = new();

    public GossipNode this[int index] => Cluster.Nodes.ElementAt(index);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Three voters. Their table exists.</summary>
    public static async Task<CoordinationNodes> StartAsync(bool isDurable = false)
    {
        var nodes = new CoordinationNodes(isDurable);
        await nodes.StartVotersAsync();

        // The first user chooses the voters of the lock store among the nodes whose stores it knows.
        foreach (var node in nodes.Cluster.Nodes)
        {
            await Awaiting.UntilAsync(async () =>
                (await node.GetTableStatusAsync(Token)).Acceptors.Count(static voter => voter is { State: TableAcceptorState.Serving, IsDurable: not null }) == Voters);
        }

        return nodes;
    }

    public async Task StartVotersAsync()
    {
        for (var i = 0; i < Voters; i++)
        {
            await StartVoterAsync(i);
        }

        await this[0].Table.ReadAllAsync(Token);
    }

    public Task<GossipNode> StartVoterAsync(int index) => Cluster.AddAsync(options => options.Table = new TableOptions
    {
        InitialNodes = Voters,
        DataDirectory = _directory is null ? null : DirectoryOf(index),
    });

    public Task<GossipNode> StartClientAsync() => Cluster.AddAsync(options => (options.Client, options.Table) = (true, new TableOptions()));

    public string DirectoryOf(int index) => Path.Combine(_directory!, $"{index}");

    public static async Task<CoordinationResult> SetAsync(GossipNode node, string key, string value) =>
        await node.Coordination.WriteAsync(new WriteStore([], [new SetEntry(key, PayloadKind.Text, Encoding.UTF8.GetBytes(value))]), Token);

    public static async Task<string?> GetAsync(GossipNode node, string key) =>
        (await node.Coordination.ReadAsync(Token)).Find(key) is { } entry ? Encoding.UTF8.GetString(entry.Value.Span) : null;

    /// <summary>The node that counts the leases.</summary>
    public async Task<GossipNode> CoordinatorAsync()
    {
        GossipNode? coordinator = null;
        await Awaiting.UntilAsync(async () =>
        {
            foreach (var node in Cluster.Nodes)
            {
                coordinator = node.Runtime.Coordination?.Host is { } host && await host.Agreement.InvokeAsync(static (engine, _) => engine.IsLeading, Token) ? node : coordinator;
            }

            return coordinator is not null;
        });
        return coordinator!;
    }

    public static async Task<IHeldLock> LockAsync(GossipNode node, string name = "job") =>
        (await node.Coordination.AcquireAsync(name, LockTerms.Exclusive, Timeout.InfiniteTimeSpan, Token))!;

    public async ValueTask DisposeAsync()
    {
        // Many tests end with locks held, which an orderly stop would wait for.
        await Task.WhenAll(Cluster.Nodes.Select(static node => node.StopAsync(new CancellationToken(canceled: true))));
        if (_directory is not null)
        {
            Directory.Delete(_directory, recursive: true);
        }
    }
}
