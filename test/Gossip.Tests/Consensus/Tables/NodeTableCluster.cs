using Gossip.Paxos;
using Gossip.Tables;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Tables;

/// <summary>
/// The table of a <see cref="LocalCluster"/>. The first node creates it, and the others become voters. Where voters are killed, users are on further nodes
/// that do not vote.
/// </summary>
internal sealed class NodeTableCluster : ITableCluster
{
    private readonly LocalCluster _cluster;
    private readonly TableOptions _options;
    private readonly bool _kills;
    private readonly List<GossipNode> _users = [];
    private readonly Guid _run = Guid.NewGuid(); // the order of the nodes' ids differs between runs

    private NodeTableCluster(string name, TableOptions options, bool kills) =>
        (_cluster, _options, _kills) = (new LocalCluster { Name = name, StopsAtOnce = true }, options, kills);

    /// <summary>The number of coordinators that were killed.</summary>
    public int Kills => _cluster.Kills;

    /// <summary>A client, in clusters whose coordinators are killed.</summary>
    public GossipNode? Client { get; private set; }

    public int Handles => Math.Max(_users.Count, 2);

    public static async Task<NodeTableCluster> StartAsync(string name, TableOptions options, int voters, bool kills = false)
    {
        var table = new NodeTableCluster(name, options, kills);
        await table._cluster.SetUpAsync(_ => table.StartAsync(new GossipNode[voters]));
        return table;
    }

    public Task<ITableClient> HandleAsync(int index) =>
        Task.FromResult(index % Handles < _users.Count ? _users[index % Handles].Table : SecondClient(_users[0]));

    /// <summary>While nodes are killed no majority may be there for longer than a call waits.</summary>
    public bool Tolerates(TableUnavailableException error) => _kills;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    /// <summary>On a node that is alone a second handle is a client of its own, too.</summary>
    private TableClient SecondClient(GossipNode node) => new(node.TableOrNull!.Agreement, node.Context, _options);

    private async Task StartAsync(GossipNode[] voters)
    {
        for (var i = 0; i < voters.Length; i++)
        {
            voters[i] = await StartVoterAsync(i);
        }

        var seats = VoterPolicy.SizeFor(voters.Length); // one voter for one or two nodes, three for three
        foreach (var voter in voters)
        {
            await Awaiting.UntilAsync(
                () => voter.TableOrNull!.Agreement.Pump.InvokeAsync((engine, _) => engine.Configuration?.Acceptors.Length == seats, CancellationToken.None));
        }

        if (!_kills)
        {
            _users.AddRange(voters);
            return;
        }

        _users.Add(await StartNodeAsync("user-0", Table(votes: false, TableFounding.Never, null)));
        _users.Add(await StartNodeAsync("user-1", Table(votes: false, TableFounding.Never, null)));
        Client = await StartNodeAsync("client", new TableOptions { OperationTimeout = _options.OperationTimeout }, isClient: true);
        await _users[0].Table.ReadAllAsync(TestContext.Current.CancellationToken);
        _cluster.KeepKillingCoordinator(voters, StartVoterAsync);
    }

    private Task<GossipNode> StartVoterAsync(int index) =>
        StartNodeAsync(
            $"voter-{index}",
            Table(votes: true, index == 0 ? TableFounding.Single : TableFounding.Never, _kills ? _cluster.DirectoryOf(index) : null));

    private TableOptions Table(bool votes, TableFounding founding, string? directory) => new()
    {
        Votes = votes,
        Founding = founding,
        DataDirectory = directory,
        OperationTimeout = _options.OperationTimeout,
        VersionFloor = _options.VersionFloor,
    };

    private Task<GossipNode> StartNodeAsync(string name, TableOptions table, bool isClient = false) => _cluster.AddAloneAsync(options =>
    {
        (options.NodeId, options.Table, options.Client) = ($"{name}-{_run}", table, isClient);
        _cluster.AddSeeds(options);
    });
}
