using Gossip.Paxos;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Paxos.Proposing;

public sealed class ProposerTests
{
    private readonly PaxosCluster _cluster = new(acceptors: 6, seats: 3);

    [Fact]
    public void Second_change_of_a_proposer_needs_no_Prepare()
    {
        var proposer = _cluster.Proposer(10);

        Assert.Equal(ProposalStatus.Decided, Submit(proposer, 1, "a").Status);
        _cluster.Sent.Clear();
        var second = Submit(proposer, 2, "b");

        Assert.Equal("a b", PaxosCluster.Text(second.Value));
        Assert.All(_cluster.Sent, request => Assert.IsType<Accept>(request));
        Assert.Equal(3, _cluster.Sent.Count);
        Assert.All(_cluster.Ids[..3], (_, i) => Assert.Equal("a b", PaxosCluster.Text(_cluster[i].Value)));
    }

    [Fact]
    public void Burst_of_writes_gets_few_deltas_and_each_read_gets_one()
    {
        var proposer = _cluster.Proposer(10);
        var chosen = Submit(proposer, 1, "a");
        var handler = new ProposalHandler(proposer, PaxosCluster.Timing);
        var ticket = 0;

        Assert.InRange(Deltas(size: 1, chosen.Ballot), 1, 4);
        Assert.Equal(100, Deltas(size: 0, chosen.Ballot));
        Assert.InRange(Deltas(size: 1, chosen.Ballot with { Round = chosen.Ballot.Round + 1 }), 1, 4);

        int Deltas(int size, Ballot round) => Enumerable.Range(0, 100).Count(_ =>
        {
            var change = new Change(new ChangeId(PaxosCluster.Life(9), (ulong)++ticket), 1, new byte[size]);
            handler.Submit(_cluster.Now, new Proposal(change, TimeSpan.FromSeconds(5), TakeOver: false, chosen.Value!.Position));
            return handler.CreateAnswer(chosen with { Ticket = new Ticket(ticket), Ballot = round }).Delta is not null;
        });
    }

    [Fact]
    public void Unreachable_minority_delays_no_change_and_catches_up()
    {
        var proposer = _cluster.Proposer(10);
        _cluster.Deaf.Add(_cluster.Ids[2]);
        Submit(proposer, 1, "a");
        Submit(proposer, 2, "b");

        _cluster.Deaf.Clear();
        Assert.Equal("a b c", PaxosCluster.Text(Submit(proposer, 3, "c").Value));
        Assert.Equal("a b c", PaxosCluster.Text(_cluster[2].Value)); // its reply came after the others had decided
        Assert.Equal(_cluster[0].PromisedBallot, _cluster[2].PromisedBallot);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Proposer_takes_over_at_once_from_an_unreachable_rival(bool isToldFirst)
    {
        var (first, second) = (_cluster.Proposer(10), _cluster.Proposer(11));
        Submit(first, 1, "a");
        Submit(first, 2, "b");
        var dead = PaxosCluster.Life(10).Id;
        _cluster.Deaf.Add(_cluster.Ids[0]);
        var lost = isToldFirst ? default : _cluster.Ids[2];
        _cluster.Loses = request =>
        {
            if (isToldFirst)
            {
                second.OnUnreachable(_cluster.Now, dead);
            }

            return request.To == lost;
        };
        var settled = _cluster.Submit(second, PaxosCluster.Change(11, 1, "c"));
        if (!isToldFirst)
        {
            Assert.Equal(default, settled); // one refused, and the rival may be alive
            lost = default;
            second.OnUnreachable(_cluster.Now, dead);
            _cluster.Run();
        }

        Assert.Equal("a b c", PaxosCluster.Text(_cluster.Settled[^1].Value));
        Assert.Equal(Instant.Zero, _cluster.Now);
    }

    [Fact]
    public void Round_ends_when_one_acceptor_refuses_and_two_are_unreachable()
    {
        var (first, second) = (_cluster.Proposer(10), _cluster.Proposer(11));
        Submit(first, 1, "a");
        _cluster.Deaf.Add(_cluster.Ids[2]);
        _cluster.Loses = request => request.To == _cluster.Ids[0];
        Assert.Equal(default, _cluster.Submit(second, PaxosCluster.Change(11, 1, "b")));

        second.OnUnreachable(_cluster.Now, _cluster.Ids[0].Node);
        _cluster.Run();
        Assert.DoesNotContain(_cluster.Settled, settled => settled.Status == ProposalStatus.NotLeader); // the third may yet agree
        second.OnUnreachable(_cluster.Now, _cluster.Ids[2].Node);
        _cluster.Run();

        Assert.Equal(ProposalStatus.NotLeader, _cluster.Settled[^1].Status);
        Assert.Equal(Instant.Zero, _cluster.Now);
    }

    [Fact]
    public void New_coordinator_continues_from_the_chosen_value()
    {
        var (first, second) = (_cluster.Proposer(10), _cluster.Proposer(11));
        Submit(first, 1, "a");

        Assert.Equal("a b", PaxosCluster.Text(_cluster.Insist(second, PaxosCluster.Change(11, 1, "b")).Value));
        var late = Submit(first, 2, "c");
        Assert.Equal((ProposalStatus.NotLeader, PaxosCluster.Life(11)), (late.Status, late.Leader));
        Assert.Equal(ProposalStatus.NotLeader, _cluster.Submit(first, PaxosCluster.Change(10, 2, "c"), insist: false).Status);
    }

    [Theory]
    [InlineData(11, 10, true)]
    [InlineData(11, 12, false)]
    [InlineData(12, 10, false)]
    public void Proposer_stops_yielding_only_to_a_rival_that_yields_to_it(int from, int to, bool isDecided)
    {
        var (first, second) = (_cluster.Proposer(10), _cluster.Proposer(11));
        Submit(first, 1, "a");
        _cluster.Insist(second, PaxosCluster.Change(11, 1, "b"));
        Assert.Equal(ProposalStatus.NotLeader, Submit(first, 2, "c").Status);
        _cluster.Pass(PaxosCluster.Timing.BackoffMax);

        first.OnRedirect(PaxosCluster.Life(from).Id, PaxosCluster.Life(to));

        var outcome = _cluster.Submit(first, PaxosCluster.Change(10, 2, "c"), insist: false);
        Assert.Equal(isDecided ? ProposalStatus.Decided : ProposalStatus.NotLeader, outcome.Status);
    }

    [Fact]
    public void Takeover_completes_a_change_that_one_acceptor_accepted()
    {
        var (first, second) = (_cluster.Proposer(10), _cluster.Proposer(11));
        _cluster.Loses = request => request is Accept && request.To != _cluster.Ids[0];
        Submit(first, 1, "a");
        Assert.Empty(_cluster.Settled);

        _cluster.Loses = request => request.To == _cluster.Ids[2];
        Assert.Equal("a b", PaxosCluster.Text(_cluster.Insist(second, PaxosCluster.Change(11, 1, "b")).Value));
        Assert.Equal("a b", PaxosCluster.Text(_cluster.Insist(second, PaxosCluster.Change(10, 1, "a")).Value));
    }

    [Fact]
    public void Repeated_change_is_applied_once_and_gets_its_first_answer()
    {
        var (first, second) = (_cluster.Proposer(10), _cluster.Proposer(11));
        var answer = Submit(first, 1, "a").Result.ToArray();

        var again = _cluster.Insist(second, PaxosCluster.Change(10, 1, "a"));

        Assert.Equal((ProposalStatus.Decided, "a"), (again.Status, PaxosCluster.Text(again.Value)));
        Assert.Equal(answer, again.Result.ToArray());
    }

    [Fact]
    public void Change_that_its_client_abandoned_is_void()
    {
        var proposer = _cluster.Proposer(10);
        _cluster.Submit(proposer, PaxosCluster.Change(10, 5, "e", first: 5));

        Assert.Equal(ProposalStatus.Stale, Submit(proposer, 4, "d").Status);
        Assert.Equal("e", PaxosCluster.Text(proposer.Chosen));
    }

    [Fact]
    public void Change_without_a_majority_times_out()
    {
        var proposer = _cluster.Proposer(10);
        _cluster.Deaf.UnionWith(_cluster.Ids[1..3]);
        Submit(proposer, 1, "a");

        _cluster.Pass(TimeSpan.FromSeconds(11));

        Assert.Equal(ProposalStatus.TimedOut, Assert.Single(_cluster.Settled).Status);
        Assert.Equal(0, proposer.WaitingCount);
        _cluster.Deaf.Clear();
        Assert.Equal(ProposalStatus.Decided, Submit(proposer, 2, "b").Status);
    }

    [Fact]
    public void One_refusal_ends_the_round_if_another_acceptor_is_silent()
    {
        var (first, second) = (_cluster.Proposer(10), _cluster.Proposer(11));
        _cluster.Deaf.Add(_cluster.Ids[2]);
        Submit(first, 1, "a");
        _cluster.Loses = request => request.To != _cluster.Ids[0];
        _cluster.Submit(second, PaxosCluster.Change(11, 1, "b")); // promised by the first acceptor only, and gone
        _cluster.Loses = request => request.To == _cluster.Ids[0] && request is Prepare { Ballot.Proposer: var by } && by.Id == PaxosCluster.Life(11).Id;

        Submit(first, 2, "c");
        _cluster.Pass(PaxosCluster.Timing.ResendInterval * 2);

        Assert.Contains(_cluster.Settled, settled => settled.Status == ProposalStatus.NotLeader);
        Assert.Equal(ProposalStatus.Decided, Submit(first, 2, "c").Status);
    }

    [Fact]
    public void Acceptor_that_promised_a_rival_accepts_later_changes_again()
    {
        var (first, second) = (_cluster.Proposer(10), _cluster.Proposer(11));
        Submit(first, 1, "a");
        _cluster.Loses = request => request.To != _cluster.Ids[2];
        _cluster.Submit(second, PaxosCluster.Change(11, 1, "x"));
        _cluster.Loses = request => request is Prepare;
        for (ulong i = 2; i < 6; i++)
        {
            Submit(first, i, $"v{i}");
        }

        Assert.Equal("a v2 v3 v4 v5", PaxosCluster.Text(_cluster[2].Value));
    }

    [Fact]
    public void Replies_of_an_unknown_acceptor_are_ignored()
    {
        var proposer = _cluster.Proposer(10);
        var elsewhere = Configuration.Of(9, [PaxosCluster.Id(9)]);
        _cluster.Loses = request => request is Accept;
        Submit(proposer, 1, "a");
        for (ulong tag = 0; tag < 8; tag++)
        {
            foreach (var reply in new AcceptorReply[]
            {
                new InstallReply(proposer.Register),
                new MissingBaseReply(Ballot.None, Position.None),
                new Accepted(Ballot.None),
                new StageReply(Position.None),
                new NoAcceptorReply(PaxosCluster.Id(9), default, null),
                new EpochEndedReply(proposer.Register with { Epoch = 9 }, elsewhere),
            })
            {
                proposer.OnReply(_cluster.Now, reply with { From = PaxosCluster.Id(9), Tag = tag });
            }
        }

        _cluster.Loses = _ => false;
        _cluster.Pass(PaxosCluster.Timing.ResendInterval);
        Assert.Equal(ProposalStatus.Decided, Assert.Single(_cluster.Settled).Status);
    }

    [Fact]
    public void Idle_sessions_are_forgotten()
    {
        var proposer = _cluster.Proposer(10);
        Submit(proposer, 1, "a");
        for (ulong i = 1; i < 30; i++)
        {
            _cluster.Pass(PaxosCluster.Timing.SessionRetention / 8);
            _cluster.Submit(proposer, PaxosCluster.Change(20, i, $"v{i}", first: i));
        }

        Assert.False(proposer.Chosen!.Sessions.Contains(PaxosCluster.Life(10)));
        Assert.True(proposer.Chosen.Sessions.Contains(PaxosCluster.Life(20)));
        Assert.Single(proposer.Chosen.Sessions.All.Single().Value.Results);
    }

    private ProposalOutcome Submit(Proposer proposer, ulong sequence, string text) => _cluster.Submit(proposer, PaxosCluster.Change(10, sequence, text));
}
