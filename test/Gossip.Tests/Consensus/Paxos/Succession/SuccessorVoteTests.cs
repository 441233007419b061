using Gossip.Paxos;
using Gossip.Simulation.Registers;
using Gossip.Tables;
using Xunit;
using static Gossip.Simulation.Registers.BootstrapSetup;

namespace Gossip.Tests.Paxos.Succession;

/// <summary>A store that voted for a successor never returns to the lost register or to an earlier list: it has forgotten its promises there.</summary>
public sealed class SuccessorVoteTests
{
    private static readonly Guid Lost = LonelyEngine.HistoryId.Incarnation;
    private static readonly BootstrapList Successors = BootstrapList.Of(Cluster, Endpoints[..3], Lost);
    private static readonly Ballot Vote = new(7, new NodeInstance(BootstrapSetup.Acceptor(1).Node, 1));
    private static readonly BootstrapList Other = new(Cluster, ["recovered"], Lost);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Successor_voter_never_rejoins_the_lost_register(long epoch)
    {
        var acceptor = Pledged(Successors);
        var value = Value(LonelyEngine.HistoryId, epoch);
        Assert.Null(acceptor.Handle(new InstallRequest(Ballot.None, value) { Register = value.GetRegisterId(default), To = acceptor.Self }, out var reply));
        Assert.IsType<NoAcceptorReply>(reply);
        Assert.Equal(new RegisterId(Successors.Id, 0), acceptor.Register);

        var child = Value(new HistoryId(Guid.AllBitsSet, Lost, 1), 1);
        Assert.NotNull(acceptor.Handle(new InstallRequest(Ballot.None, child) { Register = child.GetRegisterId(default), To = acceptor.Self }, out reply));
        Assert.IsType<Gossip.Paxos.InstallReply>(reply);
        Assert.Null(acceptor.PreviousValue);
    }

    [Fact]
    public void Store_binds_to_a_successor_list_only_once()
    {
        var acceptor = Pledged(Successors);
        Assert.Null(Bind(acceptor, Successors));
        Assert.NotNull(Bind(acceptor, Other)); // as its operator sees in the log
    }

    /// <summary>It promised something on the first list, and nothing on the one after: to go back it would have to remember the first.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Store_does_not_return_to_a_list_on_which_it_made_a_promise(bool fromCheckpoint)
    {
        var founders = BootstrapList.Of(Cluster, Endpoints[..3]);
        var acceptor = new Acceptor(BootstrapSetup.Acceptor(2));
        List<AcceptorRecord> log =
        [
            acceptor.Bind(founders.Id, founders.VoterAt(2), RegisterValue.CreateInitial(founders.Configuration, TableState.Empty))!,
            new PromiseRecord(Vote),
        ];
        acceptor.Apply(log[^1]);
        log.Add(Bind(acceptor, Successors)!); // the bootstrap list is over, as the cluster reported
        acceptor = Gossip.Paxos.Acceptor.Restore(acceptor.Self, fromCheckpoint ? [acceptor.CreateCheckpoint()] : log);

        Assert.Null(acceptor.Bind(founders.Id, founders.VoterAt(2), RegisterValue.CreateInitial(founders.Configuration, TableState.Empty)));
    }

    [Fact]
    public void Store_with_a_promise_on_one_list_does_not_switch_to_another()
    {
        var voter = Settled(then: null);
        Assert.Equal(new RegisterId(Successors.Id, 0), voter.Engine.Acceptor.Register);

        var recovering = Settled(acceptor =>
        {
            Bind(acceptor, Other);
            acceptor.Apply(new PromiseRecord(Vote));
        });
        Assert.Equal(new RegisterId(Other.Id, 0), recovering.Engine.Acceptor.Register);
        Assert.Contains("voted on another list", recovering.Engine.Diagnosis.DescribeUnavailability(recovering.Now), StringComparison.Ordinal);
    }

    [Fact]
    public void Store_without_a_promise_on_its_list_switches_to_another()
    {
        var engine = Settled(acceptor => Bind(acceptor, Other));
        Assert.Equal(new RegisterId(Successors.Id, 0), engine.Engine.Acceptor.Register);
        Assert.Equal(LonelyEngine.Value, engine.Engine.Acceptor.PreviousValue);
    }

    /// <summary>
    /// The seeds were corrected before the first bootstrap. The store takes its place on the new list, unless it made a promise on the old one.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Corrected_list_is_used_unless_the_store_made_a_promise(bool hasPromised)
    {
        var cluster = new PaxosEngines(5);
        cluster.Start(0, Listed(3), isDurable: true);
        cluster.Start(1, Listed(3), isDurable: true);
        for (var turn = 0; turn < 2000 && cluster[0].Engine.Acceptor.Value is null; turn++)
        {
            cluster.Run(0.005);
        }

        Assert.NotNull(cluster[0].Engine.Acceptor.Value);
        cluster.Stop(0);
        cluster.Stop(1);
        if (hasPromised)
        {
            cluster[0].Disk.Append(new PromiseRecord(Vote), static () => { });
        }

        var corrected = new BootstrapPlan(BootstrapMode.Listed, [Endpoints[0], Endpoints[2]]);
        cluster.Start(0, corrected, isDurable: true);
        cluster.Start(2, corrected, isDurable: true);
        cluster.Run(15);
        Assert.Equal(hasPromised, cluster[0].Engine.HistoryId.IsNone);
        if (hasPromised)
        {
            Assert.Contains("remove its data directory", cluster[0].Engine.Diagnosis.DescribeUnavailability(cluster.Now), StringComparison.Ordinal);
        }
    }

    private static LonelyEngine Settled(Action<Acceptor>? then)
    {
        var engine = new LonelyEngine(2, then: then, isDurable: false);
        engine.Hears(Founder(0), Founder(1));
        engine.Wait(10);
        Assert.Contains(engine.Outbox.Events, happened => happened.Kind == PaxosEventKind.Lost);
        return engine;

        static PaxosPeer Founder(int node) => LonelyEngine.Here(node, store: 2) is var peer
            ? peer with
            {
                Announcement = peer.Announcement! with { LostStorageEpoch = LonelyEngine.Seats.Epoch, BootstrapList = Successors.Id, BootstrapIndex = node },
            }
            : peer;
    }

    private static Acceptor Pledged(BootstrapList list)
    {
        var acceptor = new Acceptor(BootstrapSetup.Acceptor(2));
        acceptor.Apply(new InstallRecord(Ballot.None, LonelyEngine.Value));
        Assert.NotNull(Bind(acceptor, list));
        return acceptor;
    }

    private static AcceptorRecord? Bind(Acceptor acceptor, BootstrapList list) =>
        acceptor.Bind(list.Id, list.VoterAt(0), RegisterValue.CreateInitial(list.Configuration, TableState.Empty), LonelyEngine.HistoryId);

    private static RegisterValue Value(HistoryId historyId, long epoch) => new()
    {
        HistoryId = historyId,
        Configuration = Configuration.Of(epoch, [BootstrapSetup.Acceptor(2)]),
        Position = LonelyEngine.Value.Position,
        Sessions = Sessions.None,
        State = TableState.Empty,
    };
}
