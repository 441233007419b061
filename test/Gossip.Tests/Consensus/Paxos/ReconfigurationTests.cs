using System.Collections.Immutable;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Simulation.Registers;
using Xunit;

namespace Gossip.Tests.Paxos;

public sealed class ReconfigurationTests
{
    private PaxosCluster _cluster = new(acceptors: 6, seats: 1);
    private ulong _sequence;

    [Fact]
    public void Register_grows_to_five_voters_and_shrinks_to_one()
    {
        var proposer = _cluster.Proposer(10);
        Submit(proposer, "a");
        foreach (var (count, epoch) in new[] { (3, 2), (5, 3), (3, 4), (1, 5) })
        {
            Reconfigure(proposer, _cluster.Ids[..count]);
            Assert.Equal((epoch, count), (proposer.Register.Epoch, proposer.Configuration!.Acceptors.Length));
            Submit(proposer, $"in{epoch}");
        }

        Assert.Equal("a in2 in3 in4 in5", PaxosCluster.Text(proposer.Chosen));
        Assert.All(_cluster.Reconfigured, ended => Assert.True(ended.Succeeded));
        Assert.False(_cluster[4].IsVoter);
    }

    [Fact]
    public void Lost_store_is_replaced_in_the_next_epoch()
    {
        _cluster = new PaxosCluster(acceptors: 4, seats: 3);
        var proposer = _cluster.Proposer(10);
        Submit(proposer, "a");
        _cluster.Replace(2, new Acceptor(PaxosCluster.Id(3, store: 2)));
        Submit(proposer, "b");
        Assert.Equal(_cluster.Ids[2], _cluster.Lost.Distinct().Single());

        Reconfigure(proposer, [_cluster.Ids[0], _cluster.Ids[1], PaxosCluster.Id(3, store: 2)]);
        Submit(proposer, "c");

        Assert.Equal("a b c", PaxosCluster.Text(_cluster[2].Value));
    }

    [Fact]
    public void Reconfiguration_fails_if_a_new_voter_does_not_answer()
    {
        var proposer = _cluster.Proposer(10);
        Submit(proposer, "a");
        _cluster.Deaf.Add(_cluster.Ids[2]);

        Reconfigure(proposer, _cluster.Ids[..3]);
        _cluster.Pass(PaxosCluster.Timing.StageTimeout * 2);

        Assert.False(Assert.Single(_cluster.Reconfigured).Succeeded);
        Assert.Equal(1, proposer.Register.Epoch);
        Submit(proposer, "b");
    }

    [Fact]
    public void Lost_request_to_a_new_voter_is_repeated()
    {
        var proposer = _cluster.Proposer(10);
        Submit(proposer, "a");
        _cluster.Loses = request => request is StageRequest;
        Reconfigure(proposer, _cluster.Ids[..3]);
        Assert.Empty(_cluster.Reconfigured);

        _cluster.Loses = _ => false;
        _cluster.Pass(PaxosCluster.Timing.StageResendInterval);

        Assert.True(Assert.Single(_cluster.Reconfigured).Succeeded);
        Assert.Equal(2, proposer.Register.Epoch);
    }

    [Fact]
    public void Voter_with_a_lost_store_cannot_become_the_only_voter()
    {
        _cluster = new PaxosCluster(acceptors: 3, seats: 3);
        var proposer = _cluster.Proposer(10);
        Submit(proposer, "a");
        _cluster.Replace(0, new Acceptor(PaxosCluster.Id(1, store: 2)));

        Reconfigure(proposer, _cluster.Ids[..1]);
        _cluster.Pass(PaxosCluster.Timing.StageTimeout * 2);

        Assert.Equal(1, proposer.Register.Epoch);
        Submit(proposer, "b");
    }

    [Fact]
    public void Epoch_is_opened_by_another_proposer_if_the_first_one_dies()
    {
        _cluster = new PaxosCluster(acceptors: 4, seats: 3);
        var first = _cluster.Proposer(10);
        Submit(first, "a");
        _cluster.Loses = request => request is InstallRequest;
        Reconfigure(first, _cluster.Ids[1..4]);
        Assert.Equal(1, first.Register.Epoch);
        Assert.True(_cluster[1].Value!.NextConfiguration is not null && _cluster[3].Value is null);

        _cluster.Loses = _ => false;
        var second = _cluster.Proposer(11);
        Assert.Equal(ProposalStatus.Decided, _cluster.Insist(second, PaxosCluster.Change(11, 1, "b")).Status);
        Assert.Equal("a b", PaxosCluster.Text(second.Chosen));
        Assert.Equal((2, "a b"), (second.Register.Epoch, PaxosCluster.Text(second.Chosen)));
    }

    [Fact]
    public void Removed_voters_stay_until_the_next_epoch_opens()
    {
        _cluster = new PaxosCluster(acceptors: 4, seats: 3);
        var first = _cluster.Proposer(10);
        Submit(first, "a");
        _cluster.Loses = request => request is InstallRequest && request.To == _cluster.Ids[3];

        Reconfigure(first, [_cluster.Ids[3]]);

        Assert.Equal(1, _cluster[0].Register.Epoch);
        _cluster.Loses = _ => false;
        var second = _cluster.Proposer(11);
        Assert.Equal(ProposalStatus.Decided, _cluster.Insist(second, PaxosCluster.Change(11, 1, "b")).Status);
        Assert.Equal("a b", PaxosCluster.Text(second.Chosen));
        Assert.Equal(2, _cluster[0].Register.Epoch);
    }

    [Fact]
    public void Late_proposer_installs_the_epoch_on_the_remaining_voters()
    {
        var (_, second) = SealAndInstall(only: 1);

        Assert.Equal(ProposalStatus.Decided, _cluster.Insist(second, PaxosCluster.Change(11, 1, "b")).Status);
        Assert.Equal("a b", PaxosCluster.Text(second.Chosen));
        Assert.Equal("a b", PaxosCluster.Text(_cluster[3].Value));
    }

    [Fact]
    public void Epoch_is_opened_again_if_its_only_installed_voter_is_lost()
    {
        var (_, second) = SealAndInstall(only: 3);
        _cluster.Submit(second, new Change(new ChangeId(PaxosCluster.Life(11), 1), 1, default));
        var opening = _cluster[3].Value!;
        second.Follow(_cluster.Now, opening.GetRegisterId(default), opening.Configuration, null);
        _cluster.Deaf.Add(_cluster.Ids[3]);
        var third = _cluster.Proposer(12);
        third.Follow(_cluster.Now, opening.GetRegisterId(default), opening.Configuration, null);

        third.Submit(_cluster.Now, new Ticket(100), PaxosCluster.Change(12, 1, "b"), Instant.Never, takeOver: true);
        _cluster.Run();
        _cluster.Pass(PaxosCluster.Timing.ResendInterval * 4);

        Assert.Equal(ProposalStatus.Decided, _cluster.Settled.Find(settled => settled.Ticket == new Ticket(100)).Status);
        Assert.Equal((2, "a b"), (third.Register.Epoch, PaxosCluster.Text(third.Chosen)));
    }

    [Fact]
    public void Two_rival_proposers_bootstrap_only_one_register()
    {
        var founders = new Guid(5, 5, 5, 5, 5, 5, 5, 5, 5, 5, 5);
        ImmutableArray<AcceptorId> seats = [.. Enumerable.Range(1, 3).Select(i => new AcceptorId(new NodeId((ulong)(1000 + i)), founders))];
        _cluster = new PaxosCluster(acceptors: 3, seats: 0);
        var founding = Configuration.Of(0, seats);
        for (var i = 0; i < seats.Length; i++)
        {
            _cluster.Founders[seats[i]] = _cluster.Ids[i];
            Assert.NotNull(_cluster[i].Bind(founders, seats[i], RegisterValue.CreateInitial(founding, Notes.None)));
        }

        Proposer[] rivals = [_cluster.Proposer(10), _cluster.Proposer(11)];
        foreach (var rival in rivals)
        {
            rival.Follow(Instant.Zero, new RegisterId(founders, 0), founding, null);
        }

        for (var turn = 0; turn < 10 && Array.Exists(rivals, rival => rival.Register.Epoch == 0); turn++)
        {
            for (var i = 0; i < rivals.Length; i++)
            {
                rivals[i].CreateRegister(_cluster.Now, new HistoryId(new Guid(i + 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, (byte)turn), Guid.Empty, 0), _cluster.Ids);
            }

            _cluster.Run();
            _cluster.Pass(PaxosCluster.Timing.BackoffMax);
        }

        Assert.All(rivals, rival => Assert.Equal(1, rival.Register.Epoch));
        Assert.Equal(rivals[0].Register, rivals[1].Register);
        Assert.Equal(_cluster.Ids, rivals[0].Configuration!.Acceptors);
        Assert.Equal(ProposalStatus.Decided, _cluster.Submit(rivals[1], PaxosCluster.Change(11, 1, "a")).Status);
        Assert.All(_cluster.Ids, (_, i) => Assert.Equal(rivals[0].Register, _cluster[i].Register));
    }

    /// <summary>Gossip may still report stores of bootstrap nodes whose processes have ended.</summary>
    [Fact]
    public void Bootstrap_fails_if_most_stores_do_not_answer()
    {
        var founders = new Guid(5, 5, 5, 5, 5, 5, 5, 5, 5, 5, 5);
        ImmutableArray<AcceptorId> seats = [.. Enumerable.Range(1, 3).Select(i => new AcceptorId(new NodeId((ulong)(1000 + i)), founders))];
        _cluster = new PaxosCluster(acceptors: 3, seats: 0);
        var founding = Configuration.Of(0, seats);
        for (var i = 0; i < seats.Length; i++)
        {
            _cluster.Founders[seats[i]] = _cluster.Ids[i];
            Assert.NotNull(_cluster[i].Bind(founders, seats[i], RegisterValue.CreateInitial(founding, Notes.None)));
        }

        var proposer = _cluster.Proposer(10);
        proposer.Follow(Instant.Zero, new RegisterId(founders, 0), founding, null);
        var historyId = new HistoryId(new Guid(1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0), Guid.Empty, 0);
        proposer.CreateRegister(
            _cluster.Now,
            historyId,
            [_cluster.Ids[0], _cluster.Ids[1] with { ReplicaId = founders }, _cluster.Ids[2] with { ReplicaId = founders }]);
        _cluster.Run();
        _cluster.Pass(PaxosCluster.Timing.StageTimeout * 2);
        Assert.Equal((0, false), (proposer.Register.Epoch, proposer.IsReconfiguring));

        proposer.CreateRegister(_cluster.Now, historyId, [_cluster.Ids[0], _cluster.Ids[1], _cluster.Ids[2] with { ReplicaId = founders }]);
        _cluster.Run();

        Assert.Equal(1, proposer.Register.Epoch);
    }

    /// <summary>The successor must contain the whole state of the lost register. Otherwise it is not created.</summary>
    [Theory]
    [InlineData(10, true)]
    [InlineData(Sessions.MaxSessionBytes, false)]
    public void Successor_is_created_only_if_it_accepts_the_inherited_state(int size, bool isFounded)
    {
        var founders = new Guid(5, 5, 5, 5, 5, 5, 5, 5, 5, 5, 5);
        var seat = new AcceptorId(new NodeId(1001), founders);
        _cluster = new PaxosCluster(acceptors: 1, seats: 0);
        _cluster.Founders[seat] = _cluster.Ids[0];
        var founding = Configuration.Of(0, [seat]);
        Assert.NotNull(_cluster[0].Bind(founders, seat, RegisterValue.CreateInitial(founding, Notes.None)));
        var proposer = _cluster.Proposer(10);
        proposer.Follow(Instant.Zero, new RegisterId(founders, 0), founding, null);

        proposer.CreateRegister(
            _cluster.Now,
            new HistoryId(new Guid(1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0), PaxosCluster.Incarnation, 1),
            [_cluster.Ids[0]],
            new SuccessorContent(Sessions.None, new byte[size], "a test"));
        _cluster.Run();

        Assert.Equal(isFounded, proposer.Register.Epoch == 1);
        Assert.Equal([isFounded], _cluster.Reconfigured.Select(reconfigured => reconfigured.Succeeded));
        Assert.False(proposer.IsReconfiguring);
        Assert.Equal(isFounded ? 1 : 0, _cluster[0].Value!.State.Height);
    }

    /// <summary>The epoch is sealed, but only one acceptor of the next one was brought in when the proposer died.</summary>
    private (Proposer First, Proposer Second) SealAndInstall(int only)
    {
        _cluster = new PaxosCluster(acceptors: 4, seats: 3);
        var first = _cluster.Proposer(10);
        Submit(first, "a");
        _cluster.Loses = request => request is InstallRequest && request.To != _cluster.Ids[only];
        Reconfigure(first, _cluster.Ids[1..4]);
        Assert.Equal(2, _cluster[only].Register.Epoch);
        _cluster.Loses = _ => false;
        return (first, _cluster.Proposer(11));
    }

    private void Reconfigure(Proposer proposer, ImmutableArray<AcceptorId> seats)
    {
        Assert.True(proposer.TryReconfigure(_cluster.Now, seats));
        _cluster.Run();
    }

    private void Submit(Proposer proposer, string text) =>
        Assert.Equal(ProposalStatus.Decided, _cluster.Submit(proposer, PaxosCluster.Change(10, ++_sequence, text)).Status);
}
