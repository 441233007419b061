using System.Text;
using Gossip.Paxos;
using Gossip.Simulation.Registers;
using Xunit;

namespace Gossip.Tests.Paxos.Acceptance;

public sealed class AcceptorTests
{
    private readonly PaxosCluster _cluster = new(acceptors: 4, seats: 3);
    private readonly List<AcceptorRecord> _log = [];

    private Acceptor Acceptor => _cluster[0];

    private RegisterValue Opening => _cluster.Opening;

    [Fact]
    public void Ballots_are_ordered_by_round_then_node_then_generation()
    {
        Ballot[] sorted = [Ballot.None, At(1, 1), At(1, 2), new Ballot(1, PaxosCluster.Life(2, 2)), At(2, 1)];

        Assert.Equal(sorted, sorted.Reverse().Order());
        Assert.True(At(1, 2) > At(1, 1) && At(1, 2) <= At(2, 1) && At(1, 1) >= At(1, 1) && At(1, 1) < At(1, 2));
    }

    [Fact]
    public void Promise_rejects_lower_ballots_only()
    {
        Assert.IsType<Promise>(Ask(new Prepare(At(2, 1), Opening.Position)));
        Assert.IsType<Promise>(Ask(new Prepare(At(2, 1), Opening.Position)));
        Assert.Equal(At(2, 1), Assert.IsType<Rejected>(Ask(new Prepare(At(1, 1), Opening.Position))).Promised);
        Assert.IsType<Rejected>(Ask(Accept(At(1, 2), Opening, "x")));
        Assert.IsType<Accepted>(Ask(Accept(At(3, 1), Opening, "x")));
    }

    [Fact]
    public void Accept_promises_the_next_ballot_and_may_be_repeated()
    {
        var accept = Accept(At(2, 1), Opening, "x");

        Assert.IsType<Accepted>(Ask(accept));
        Assert.Equal(accept.NextBallot, Acceptor.PromisedBallot);
        Assert.IsType<Accepted>(Ask(accept));
        Assert.Equal("x", PaxosCluster.Text(Acceptor.Value));
        Assert.IsType<Rejected>(Ask(new Prepare(At(2, 2), Opening.Position)));
    }

    [Fact]
    public void Batches_for_another_base_are_refused_but_a_full_value_is_accepted()
    {
        var accept = Accept(At(2, 1), Opening, "x");
        var other = After(After(Opening, "y"), "z");
        Ask(accept);

        var needs = Assert.IsType<MissingBaseReply>(Ask(new Accept(At(4, 1), At(5, 1), new ValueDelta(other.Position, [], null, other.Position))));
        Assert.Equal(Acceptor.Value!.Position, needs.Held);
        Assert.Equal("x", PaxosCluster.Text(Acceptor.Value));
        Assert.IsType<Accepted>(Ask(new Accept(At(4, 1), At(5, 1), ValueDelta.Of(other))));
        Assert.Equal("y z", PaxosCluster.Text(Acceptor.Value));
    }

    [Fact]
    public void Batches_that_end_at_another_position_need_the_full_value()
    {
        var accept = Accept(At(2, 1), Opening, "x");

        Assert.Equal(
            Position.None, Assert.IsType<MissingBaseReply>(Ask(accept with { Delta = accept.Delta with { After = After(Opening, "y").Position } })).Held);
    }

    [Fact]
    public void Duplicate_install_does_not_undo_an_accepted_change()
    {
        Ask(Accept(At(2, 1), Opening, "x"));

        Assert.IsType<InstallReply>(Ask(new InstallRequest(Ballot.None, Opening)));
        Assert.Equal(("x", At(2, 1)), (PaxosCluster.Text(Acceptor.Value), Acceptor.AcceptedBallot));
        Assert.IsType<Rejected>(Ask(new Prepare(At(1, 1), Opening.Position)));
    }

    [Fact]
    public void Acceptor_without_an_install_answers_Absent_even_after_staging()
    {
        var newcomer = _cluster[3];
        foreach (var request in new AcceptorRequest[]
        {
            new Prepare(At(1, 1), Opening.Position),
            Accept(At(1, 1), Opening, "x"),
            new Query(Opening.Position, WantsDelta: true),
        })
        {
            Assert.Null(newcomer.Handle(request with { Register = Opening.GetRegisterId(default), To = newcomer.Self }, out var reply));
            Assert.False(Assert.IsType<NoAcceptorReply>(reply).IsOtherReplica);
        }

        newcomer.Handle(new StageRequest(Ballot.None, Opening) { Register = Opening.GetRegisterId(default), To = newcomer.Self }, out var staged);
        Assert.Equal(Opening.Position, Assert.IsType<StageReply>(staged).Position);
        Assert.Null(newcomer.Value);
        newcomer.Handle(new Query(Opening.Position, WantsDelta: true) { Register = Opening.GetRegisterId(default), To = newcomer.Self }, out var still);
        Assert.IsType<NoAcceptorReply>(still);
    }

    [Fact]
    public void Request_for_a_lost_store_gets_Absent_from_its_replacement()
    {
        var other = new Acceptor(PaxosCluster.Id(1, store: 2));

        other.Handle(new Prepare(At(1, 1), Opening.Position) { Register = Opening.GetRegisterId(default), To = Acceptor.Self }, out var reply);

        Assert.True(Assert.IsType<NoAcceptorReply>(reply).IsOtherReplica);
    }

    [Fact]
    public void Acceptor_outside_the_next_epoch_redirects_requests_to_it()
    {
        var opening = Sealed(Opening, 1, 2, 3).OpenNextEpoch();
        Ask(new InstallRequest(Ballot.None, opening), opening.GetRegisterId(default));

        var moved = Assert.IsType<EpochEndedReply>(Ask(new Prepare(At(9, 1), Opening.Position)));
        Assert.Equal((opening.GetRegisterId(default), opening.Configuration), (moved.Register, moved.Configuration));
        Assert.False(Acceptor.IsVoter);
        Assert.IsType<NoAcceptorReply>(Ask(new Prepare(At(9, 1), opening.Position), opening.GetRegisterId(default)));
        Assert.IsType<EpochEndedReply>(Ask(new InstallRequest(Ballot.None, Opening)));
        Assert.Equal(opening.Position, Acceptor.Value!.Position);
    }

    [Fact]
    public void Install_of_an_unrelated_register_is_refused()
    {
        var foreign = new RegisterValue
        {
            HistoryId = new HistoryId(Guid.AllBitsSet, Guid.Empty, 0),
            Configuration = Configuration.Of(9, _cluster.Ids),
            Position = Opening.Position,
            Sessions = Sessions.None,
            State = Notes.None,
        };

        Assert.IsType<NoAcceptorReply>(Ask(new InstallRequest(Ballot.None, foreign), foreign.GetRegisterId(default)));
        Assert.Equal(Opening.Position, Acceptor.Value!.Position);
    }

    [Fact]
    public void Replayed_records_restore_the_same_state()
    {
        var value = Opening;
        for (ulong i = 1; i <= 10; i++)
        {
            Ask(new Prepare(At(2 * i, 2), value.Position));
            Ask(Accept(At(2 * i, 2), value, $"v{i}"));
            value = Acceptor.Value!;
        }

        var again = new Acceptor(Acceptor.Self);
        again.Apply(new InstallRecord(Ballot.None, Opening));
        _log.ForEach(record => again.Apply(record is AcceptRecord accept ? accept with { Value = null } : record));

        Assert.Equal(
            (Acceptor.Value!.Position, Acceptor.AcceptedBallot, Acceptor.PromisedBallot, Acceptor.Register),
            (again.Value!.Position, again.AcceptedBallot, again.PromisedBallot, again.Register));
        Assert.Equal(PaxosCluster.Text(Acceptor.Value), PaxosCluster.Text(again.Value));
    }

    [Fact]
    public void Bootstrap_slot_binds_only_an_acceptor_without_a_register()
    {
        var seat = PaxosCluster.Id(99);
        var unfounded = RegisterValue.CreateInitial(Configuration.Of(0, [seat]), Notes.None);
        var fresh = new Acceptor(PaxosCluster.Id(50));

        Assert.Null(Acceptor.Bind(Guid.AllBitsSet, seat, unfounded));
        Assert.NotNull(fresh.Bind(Guid.AllBitsSet, seat, unfounded));
        Assert.Equal((seat, true, new RegisterId(Guid.AllBitsSet, 0)), (fresh.VoterId, fresh.IsVoter, fresh.Register));
        Assert.Null(fresh.Bind(Guid.AllBitsSet, seat, unfounded));
    }

    internal static Ballot At(ulong round, int node) => new(round, PaxosCluster.Life(node));

    internal static RegisterValue After(RegisterValue value, string text) =>
        value.Apply(new Batch
        {
            Changes = [new Change(new ChangeId(PaxosCluster.Life(77), (ulong)value.Position.Revision + 1), 1, Encoding.ASCII.GetBytes(text))],
        })!;

    internal static RegisterValue Sealed(RegisterValue value, params int[] seats) =>
        value.Apply(new Batch { Seal = [.. seats.Select(seat => PaxosCluster.Id(seat + 1))] })!;

    private static Accept Accept(Ballot ballot, RegisterValue held, string text)
    {
        var batch = new Batch
        {
            Changes = [new Change(new ChangeId(PaxosCluster.Life(77), (ulong)held.Position.Revision + 1), 1, Encoding.ASCII.GetBytes(text))],
        };
        return new Accept(ballot, ballot with { Round = ballot.Round + 1 }, new ValueDelta(held.Position, [batch], null, held.Apply(batch)!.Position));
    }

    private AcceptorReply Ask(AcceptorRequest request, RegisterId? register = null)
    {
        if (Acceptor.Handle(request with { Register = register ?? Opening.GetRegisterId(default), To = Acceptor.Self, Tag = 5 }, out var reply) is { } record)
        {
            _log.Add(record);
        }

        Assert.Equal(5UL, reply.Tag);
        return reply;
    }
}
