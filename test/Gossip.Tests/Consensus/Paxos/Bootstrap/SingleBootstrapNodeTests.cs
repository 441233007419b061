using System.Net;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Tables;
using Xunit;

namespace Gossip.Tests.Paxos;

/// <summary>Bootstrap in <c>PaxosEngine</c> by a single node, whose seeds may know an existing table.</summary>
public sealed class SingleBootstrapNodeTests
{
    private const string Seed = "127.0.0.1:2";
    private const string Name = "seed.example:7";
    private static readonly TimeSpan Wait = new BootstrapTiming().MissingNodesTimeout;
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);
    private static readonly HistoryId Theirs = new(PaxosCluster.Incarnation, Guid.Empty, 0);
    private static readonly Guid Seeds = PaxosCluster.Id(2).ReplicaId;
    private readonly PaxosOutbox _outbox = new();
    private Instant _now = new(1);

    [Theory]
    [InlineData(false)]
    [InlineData(true, Seed)]
    [InlineData(false, "127.0.0.1:1")] // its own address
    public void Node_without_other_seeds_or_with_a_disk_bootstraps_at_once(bool isDurable, params string[] seeds)
    {
        var engine = Start(isDurable, seeds);
        Pass(engine, TimeSpan.FromSeconds(1));
        Assert.Equal(1, engine.Configuration?.Epoch);
    }

    [Fact]
    public void Node_in_memory_names_silent_seeds_and_bootstraps_after_a_timeout()
    {
        var engine = Start(isDurable: false, Seed, Name);
        Pass(engine, Wait - Step);
        Assert.Null(engine.Configuration);
        Assert.Contains($"{Seed}, {Name}", engine.Diagnosis.DescribeUnavailability(_now), StringComparison.Ordinal);

        Pass(engine, TimeSpan.FromSeconds(1));
        Assert.Equal(1, engine.Configuration?.Epoch);
    }

    [Fact]
    public void Node_joins_the_table_that_a_seed_knows_instead_of_bootstrapping()
    {
        var engine = Start(isDurable: false, Seed, Name);
        Pass(engine, Wait / 2);
        engine.OnPeers(
            _now,
            [Peer(new PaxosAnnouncement { ReplicaId = Seeds, HistoryId = Theirs, Configuration = Configuration.Of(3, [PaxosCluster.Id(2)]) })]);
        Pass(engine, 2 * Wait);
        Assert.Equal((Theirs, 3), (engine.HistoryId, engine.Configuration?.Epoch));
    }

    [Fact]
    public void Node_does_not_bootstrap_if_a_seed_knows_a_table_but_no_voters()
    {
        var engine = Start(isDurable: false, Seed);
        Pass(engine, Wait / 2);
        engine.OnPeers(_now, [Peer(new PaxosAnnouncement { ReplicaId = Seeds, HistoryId = Theirs })]);
        Pass(engine, 2 * Wait);
        Assert.Null(engine.Configuration);
        Assert.Contains(Seed, engine.Diagnosis.DescribeUnavailability(_now), StringComparison.Ordinal);
    }

    [Fact]
    public void Node_bootstraps_as_soon_as_all_seeds_report_no_table()
    {
        var engine = Start(isDurable: false, Seed);
        Pass(engine, Wait / 4);
        engine.OnPeers(_now, [Peer(new PaxosAnnouncement { ReplicaId = Seeds })]);
        Pass(engine, TimeSpan.FromSeconds(1));
        Assert.Equal(1, engine.Configuration?.Epoch);
    }

    private static PaxosPeer Peer(PaxosAnnouncement announcement) =>
        new(PaxosCluster.Id(2).Node, NodeEndpoint.From(IPAddress.Loopback, 2), PeerPresence.Present, announcement);

    private PaxosEngine Start(bool isDurable, params string[] seeds)
    {
        var acceptor = PaxosCluster.Id(1);
        var engine = new PaxosEngine(
            new PaxosSetup
            {
                Self = PaxosCluster.Life(1),
                Acceptor = acceptor,
                Address = NodeEndpoint.From(IPAddress.Loopback, 1),
                Cluster = "single",
                Format = TableFormat.Instance,
                Bootstrap = new BootstrapPlan(BootstrapMode.Alone, []) { Seeds = [.. seeds] },
                IsDurable = isDurable,
                RandomSeed = 1,
            },
            new Acceptor(acceptor),
            _outbox);
        engine.Start(_now);
        return engine;
    }

    /// <summary>Lets time pass, in which the node talks to itself.</summary>
    private void Pass(PaxosEngine engine, TimeSpan time)
    {
        for (var end = _now + time; _now < end; _now += Step)
        {
            engine.OnTick(_now);
            while (_outbox.Requests.Count + _outbox.Replies.Count > 0)
            {
                var (requests, replies) = (_outbox.Requests.ToArray(), _outbox.Replies.ToArray());
                _outbox.Clear();
                foreach (var (to, request) in requests.Where(item => item.To == PaxosCluster.Id(1).Node))
                {
                    engine.OnRequest(_now, PaxosCluster.Life(1), request);
                }

                foreach (var gated in replies.Where(item => item.Reply is not null))
                {
                    engine.OnReply(_now, gated.To.Id, gated.Reply!);
                }
            }
        }
    }
}
