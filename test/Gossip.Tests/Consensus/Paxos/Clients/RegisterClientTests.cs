using System.Text;
using Gossip.Paxos;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Paxos;

/// <summary>How a client's changes find a proposer, and end. No acceptor is needed: the tests answer in the proposers' place.</summary>
public sealed class RegisterClientTests
{
    private static readonly ClientTiming Timing = new();
    private static readonly NodeInstance Self = PaxosCluster.Life(9);
    private static readonly Instant Deadline = Instant.Zero + TimeSpan.FromSeconds(30);
    private static readonly NodeId A = new(1), B = new(2), C = new(3);

    private readonly ClientOutbox _outbox = new();
    private RegisterClient _client;
    private Instant _now;

    public RegisterClientTests() => _client = new RegisterClient(Self, Timing, new SeededRandom(5), _outbox);

    [Fact]
    public void Change_completes_with_the_first_answer()
    {
        Follow();
        var sent = Change(7);

        Assert.Equal((A, false, "7"), (sent.To, sent.Proposal.TakeOver, Encoding.ASCII.GetString(sent.Proposal.Change.Body.Span)));
        Answer(A, sent, ProposalStatus.Decided, "yes");
        var result = Assert.Single(_outbox.Results);
        Assert.Equal((new Ticket(7), ClientStatus.Done, "yes"), (result.Ticket, result.Status, Encoding.ASCII.GetString(result.Result.Span)));
        Assert.Equal((0, Instant.Never), (_client.WaitingCount, _client.NextDeadline));

        Answer(A, sent, ProposalStatus.Decided, "no");
        Assert.Single(_outbox.Results);
    }

    [Fact]
    public void Changes_beyond_the_limit_wait_in_order_and_urgent_ones_overtake()
    {
        Follow();
        var sent = Enumerable.Range(1, PendingChanges.MaxInFlight).Select(ticket => Change(ticket)).ToList();
        _client.Change(_now, new Ticket(1001), "late"u8.ToArray(), _now + TimeSpan.FromTicks(1));
        _client.Change(_now, new Ticket(1002), "first"u8.ToArray(), Deadline);
        _client.Change(_now, new Ticket(1003), "second"u8.ToArray(), Deadline);
        Assert.Empty(_outbox.Proposals);

        _client.Change(_now, new Ticket(1004), "urgent"u8.ToArray(), Deadline, isUrgent: true);
        Answer(A, TakeOne(), ProposalStatus.Decided);
        _now += TimeSpan.FromTicks(1);
        _client.OnTick(_now);
        Answer(A, sent[0], ProposalStatus.Decided);
        Assert.Equal("first"u8, TakeOne().Proposal.Change.Body.Span);

        _client.Stop();
        Assert.Contains(_outbox.Results, static result => result is { Ticket.Number: 1001, Status: ClientStatus.NotSent });
        Assert.Contains(_outbox.Results, static result => result is { Ticket.Number: 1003, Status: ClientStatus.Stopped });
    }

    [Theory]
    [InlineData("3000 4200 4608 10", "bypass bypass bypass bypass")]
    [InlineData("10 4609 10", "bypass ordered ordered")]
    public void Change_takes_the_bypass_unless_it_or_an_earlier_one_is_large(string sizes, string expected)
    {
        Follow();
        foreach (var (ticket, size) in sizes.Split(' ').Select(int.Parse).Index())
        {
            _client.Change(_now, new Ticket(ticket + 1), new byte[size], Deadline);
        }

        Assert.Equal(expected, string.Join(' ', Take().Select(static sent => sent.Proposal.KeepsOrder ? "ordered" : "bypass")));
    }

    [Fact]
    public void Change_does_not_overtake_a_small_one_that_was_held_back()
    {
        Follow();
        _client.Change(_now, new Ticket(1), new byte[50_000], Deadline);
        var large = TakeOne();
        var held = Change(2);
        Answer(A, large, ProposalStatus.Decided);
        var behind = Change(3);
        Answer(A, held, ProposalStatus.Decided);
        Answer(A, behind, ProposalStatus.Decided);

        Assert.True(behind.Proposal.KeepsOrder);
        Assert.False(Change(4).Proposal.KeepsOrder);
    }

    [Theory]
    [InlineData(SlowLinkLimits.MaxBypassedBytes, 3)]
    [InlineData(SlowLinkLimits.MaxBypassedBytesForShortLease, 1)]
    public void Burst_of_small_changes_leaves_room_on_the_bypass(int limit, int expected)
    {
        _client = new RegisterClient(Self, Timing with { MaxBypassedBytes = limit }, new SeededRandom(5), _outbox);
        Follow();
        for (var ticket = 1; ticket <= 20; ticket++)
        {
            _client.Change(_now, new Ticket(ticket), new byte[4096], Deadline);
        }

        Assert.Equal(expected, Take().Count(static sent => !sent.Proposal.KeepsOrder));
    }

    [Fact]
    public void Unanswered_change_stops_later_ones_before_the_session_is_full()
    {
        Follow();
        Change(1);
        for (var ticket = 2; ticket < 2 * Sessions.MaxOutstanding; ticket++)
        {
            _client.Change(_now, new Ticket(ticket), "x"u8.ToArray(), Deadline);
            Take().ToList().ForEach(sent => Answer(A, sent, ProposalStatus.Decided));
        }

        _client.Change(_now, new Ticket(9999), "urgent"u8.ToArray(), Deadline, isUrgent: true);

        Assert.Equal(KnownResult.None, new SessionsBuilder(Sessions.None.With(Self, Session.Empty)).FindResult(TakeOne().Proposal.Change, out _));
    }

    [Fact]
    public void Next_change_goes_to_the_proposer_that_decided_the_last()
    {
        Follow();
        Answer(A, Change(1), ProposalStatus.NotLeader, leader: C);
        var hop = TakeOne();
        Assert.Equal((C, false), (hop.To, hop.Proposal.TakeOver));
        Answer(C, hop, ProposalStatus.Decided);

        Assert.Equal(C, Change(2).To);
    }

    [Fact]
    public void Redirects_in_a_circle_end_in_a_pause_and_a_takeover()
    {
        Follow();
        var sent = Change(1);
        var id = sent.Proposal.Change.Id;
        var hops = 0;
        for (; sent.Proposal is not null; hops++)
        {
            Answer(sent.To, sent, ProposalStatus.NotLeader, leader: sent.To == A ? B : A);
            sent = Take().SingleOrDefault();
        }

        Assert.InRange(hops, 2, 5);
        Assert.True(_client.NextDeadline >= _now + Timing.BusyDelay);
        sent = TickOne();
        Assert.Equal((true, id), (sent.Proposal.TakeOver, sent.Proposal.Change.Id)); // another node has to take over
    }

    [Fact]
    public void Proposer_that_names_no_other_leader_is_skipped_after_a_pause()
    {
        Follow();
        Answer(A, Change(1), ProposalStatus.NotLeader, leader: A);
        Assert.Empty(Take());
        var sent = TickOne();
        Assert.Equal((B, true), (sent.To, sent.Proposal.TakeOver));

        Answer(B, sent, ProposalStatus.NoRegister);
        Assert.Equal(C, TickOne().To);
    }

    [Fact]
    public void Late_answer_of_an_earlier_proposer_counts_only_if_it_decided()
    {
        Follow();
        var sent = Change(1);
        var second = TickOne();
        Answer(A, sent, ProposalStatus.NotLeader, leader: C);
        Answer(A, sent, ProposalStatus.Busy);
        Assert.Empty(Take());

        Answer(A, sent, ProposalStatus.Decided, "yes");
        Assert.Equal(B, second.To);
        Assert.Equal(ClientStatus.Done, Assert.Single(_outbox.Results).Status);
    }

    [Fact]
    public void Unreachable_proposer_is_skipped_at_once()
    {
        Follow();
        var sent = Change(1);
        _client.OnUnreachable(_now, C);
        Assert.Empty(Take());
        _client.OnUnreachable(_now, A);
        var next = TakeOne();
        Assert.Equal((B, true, sent.Proposal.Change.Id), (next.To, next.Proposal.TakeOver, next.Proposal.Change.Id));
    }

    [Fact]
    public void Client_pauses_if_no_proposer_can_be_reached()
    {
        Follow();
        var sent = Change(1);
        var tries = 0;
        for (; sent.Proposal is not null; tries++)
        {
            _client.OnUnreachable(_now, sent.To);
            sent = Take().SingleOrDefault();
        }

        Assert.InRange(tries, 3, 5);
        Assert.True(_client.NextDeadline > _now);
        Assert.True(TickOne().Proposal.TakeOver);
    }

    [Theory]
    [InlineData(5000, 600)]
    [InlineData(1000, 200)]
    [InlineData(500, 150)]
    public void Takeover_leaves_a_short_call_the_time_to_succeed(int callMs, int timeoutMs)
    {
        Follow();
        _client.Change(_now, new Ticket(1), new byte[1], Instant.Zero + TimeSpan.FromMilliseconds(callMs));

        Assert.InRange((_client.NextDeadline - Instant.Zero).TotalMilliseconds, timeoutMs, timeoutMs * 1.5);
    }

    [Fact]
    public void Voter_whose_connection_has_ended_gets_the_short_timeout_until_it_answers()
    {
        Follow();
        _client.OnUnreachable(_now, A);
        var sent = Change(1);
        Assert.InRange(_client.NextDeadline - Instant.Zero, Timing.Timeout, Timing.Timeout * 1.5);

        Answer(A, sent, ProposalStatus.Decided);
        Change(2);
        Assert.True(_client.NextDeadline >= Instant.Zero + Timing.TakeoverTimeout);
    }

    [Theory]
    [InlineData(false, 0, 1)]
    [InlineData(false, 1, 0)]
    [InlineData(true, 0, 0)]
    public void Heartbeat_resends_only_a_change_that_is_provably_lost(bool hasOvertaken, ulong held, int resent)
    {
        Follow();
        Change(1);

        _client.OnHeartbeatReply(_now + TimeSpan.FromTicks(2), A, new HeartbeatReply(hasOvertaken, TimeSpan.Zero, held, held) { Tag = 1 });
        _client.OnHeartbeatReply(_now + TimeSpan.FromTicks(3), A, new HeartbeatReply(hasOvertaken, TimeSpan.Zero, held, held) { Tag = 2 });

        Assert.Equal(resent, Take().Count);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(500, false)]
    public void Heartbeat_postpones_a_takeover_only_while_the_coordinator_makes_progress(int stalledMs, bool isPostponed)
    {
        Follow();
        Change(1);
        var due = _client.NextDeadline;

        var reply = new HeartbeatReply(HasOvertaken: true, TimeSpan.FromMilliseconds(stalledMs), 1, 1);
        _client.OnHeartbeatReply(Instant.Zero + TimeSpan.FromMilliseconds(500), A, reply);

        Assert.Equal(isPostponed, _client.NextDeadline > due);
    }

    [Fact]
    public void Retry_delay_doubles_while_no_proposer_answers()
    {
        Follow();
        var sent = Change(1);
        List<NodeId> asked = [sent.To];
        foreach (var milliseconds in new[] { 600, 600, 600, 1200, 2000, 2000, 2000, 2000 })
        {
            var wait = TimeSpan.FromMilliseconds(milliseconds);
            Assert.InRange(_client.NextDeadline - _now, wait, TimeSpan.FromTicks(wait.Ticks * 3 / 2));
            var next = TickOne();
            Assert.Equal((sent.Proposal.Change.Id, true), (next.Proposal.Change.Id, next.Proposal.TakeOver));
            asked.Add(next.To);
        }

        Assert.Equal([A, B, C, A, B, C, A, B, C], asked);
    }

    [Fact]
    public void Coordinator_that_decides_other_changes_is_asked_again_without_a_takeover()
    {
        Follow();
        var slow = Change(1);
        var other = Change(2);
        _now += TimeSpan.FromTicks(1);
        Answer(A, other, ProposalStatus.Decided);

        var again = TickOne();
        Assert.Equal((A, false, slow.Proposal.Change.Id), (again.To, again.Proposal.TakeOver, again.Proposal.Change.Id));
        var last = TickOne(); // it has decided nothing since
        Assert.Equal((B, true, slow.Proposal.Change.Id), (last.To, last.Proposal.TakeOver, last.Proposal.Change.Id));
    }

    [Fact]
    public void Coordinator_gets_more_time_for_a_burst_before_a_takeover()
    {
        const int Burst = 250;
        Follow();
        for (var ticket = 1; ticket <= Burst; ticket++)
        {
            Change(ticket);
        }

        var start = _now;
        List<(NodeId To, Proposal Proposal)> again;
        do
        {
            _now = _client.NextDeadline;
            _client.OnTick(_now);
            again = Take();
        }
        while (!again.Any(static asked => asked.Proposal.TakeOver));

        Assert.InRange(_now - start, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(4));
    }

    [Fact]
    public void Unanswered_change_ends_as_Unknown_at_its_deadline()
    {
        Follow();
        Change(1);
        _now = Deadline;
        _client.OnTick(_now);

        Assert.Equal(ClientStatus.Unknown, Assert.Single(_outbox.Results).Status);
        Assert.Empty(Take());
        Assert.Equal(Instant.Never, _client.NextDeadline);
    }

    [Fact]
    public void Unsent_change_ends_as_NotSent_at_its_deadline()
    {
        _client.Change(_now, new Ticket(1), "1"u8.ToArray(), Deadline);
        Assert.Equal(Deadline, _client.NextDeadline);
        _now = Deadline;
        Follow();
        Assert.Empty(Take());
        _client.OnTick(_now);

        Assert.Equal(ClientStatus.NotSent, Assert.Single(_outbox.Results).Status);
    }

    [Fact]
    public void Busy_proposer_is_asked_again_after_a_delay()
    {
        Follow();
        var sent = Change(1);
        Answer(A, sent, ProposalStatus.Busy);
        Assert.Empty(Take());
        Assert.InRange(_client.NextDeadline - _now, Timing.BusyDelay, 2 * Timing.BusyDelay);
        var again = TickOne();
        Assert.Equal((A, false, sent.Proposal.Change.Id), (again.To, again.Proposal.TakeOver, again.Proposal.Change.Id));
        Assert.InRange(_client.NextDeadline - _now, Timing.TakeoverTimeout, TimeSpan.FromTicks(Timing.TakeoverTimeout.Ticks * 3 / 2)); // it answered
    }

    [Fact]
    public void Change_refused_as_busy_until_its_deadline_reports_WasBusy()
    {
        Follow();
        Answer(A, Change(1), ProposalStatus.Busy);
        _client.OnTick(Deadline);
        var result = Assert.Single(_outbox.Results);
        Assert.Equal((ClientStatus.Unknown, true), (result.Status, result.WasBusy));
    }

    [Fact]
    public void Change_with_a_forgotten_result_ends_as_Unknown_at_once()
    {
        Follow();
        Answer(A, Change(1), ProposalStatus.Stale);

        Assert.Equal(ClientStatus.Unknown, Assert.Single(_outbox.Results).Status);
        Assert.Equal((0, Instant.Never), (_client.WaitingCount, _client.NextDeadline));
    }

    [Fact]
    public void Change_carries_the_first_outstanding_change_of_its_client()
    {
        Follow();
        var (first, second, third) = (Change(1), Change(2), Change(3));
        Assert.Equal([1, 1, 1], new[] { first, second, third }.Select(sent => (int)sent.Proposal.Change.FirstOutstanding));

        Answer(A, second, ProposalStatus.Decided);
        Assert.Equal(1UL, Change(4).Proposal.Change.FirstOutstanding);
        Answer(A, first, ProposalStatus.Decided);
        Assert.Equal(3UL, Change(5).Proposal.Change.FirstOutstanding);

        _now = _client.NextDeadline;
        _client.OnTick(_now);
        Assert.All(Take(), sent => Assert.Equal(3UL, sent.Proposal.Change.FirstOutstanding));
    }

    [Fact]
    public void Change_is_sent_again_to_the_voters_of_a_later_epoch()
    {
        _client.Change(_now, new Ticket(1), "1"u8.ToArray(), Deadline);
        Assert.Empty(Take());
        Follow();
        var sent = TakeOne();
        Follow();
        Assert.Empty(Take());

        Follow(epoch: 2, seats: [2, 3]);
        var next = TakeOne();
        Assert.Equal((B, sent.Proposal.Change.Id, false), (next.To, next.Proposal.Change.Id, next.Proposal.TakeOver));

        Follow(epoch: 1);
        _client.Follow(_now, new RegisterId(Guid.AllBitsSet, 0), Configuration.Of(0, [PaxosCluster.Id(1)]));
        Assert.Empty(Take());
        Assert.Equal(2, _client.Register.Epoch);
    }

    [Fact]
    public void Urgent_change_asks_for_a_takeover_as_soon_as_another_one_with_half_its_time()
    {
        var second = TimeSpan.FromSeconds(1).Ticks;

        Assert.Equal(FindRetryTime(new Instant(second), isUrgent: false), FindRetryTime(new Instant(2 * second), isUrgent: true));
        Assert.NotEqual(FindRetryTime(new Instant(second), isUrgent: false), FindRetryTime(new Instant(2 * second), isUrgent: false));

        static Instant FindRetryTime(Instant deadline, bool isUrgent)
        {
            var test = new RegisterClientTests();
            test.Follow();
            test._client.Change(Instant.Zero, new Ticket(1), new byte[1], deadline, isUrgent);
            return test._client.NextDeadline;
        }
    }

    [Fact]
    public void Stop_ends_all_waiting_calls()
    {
        Follow();
        Change(1);
        _client.Read(_now, new Ticket(2), Deadline);
        _client.Stop();

        Assert.Equal([(1, ClientStatus.Abandoned), (2, ClientStatus.Stopped)], _outbox.Results.Select(result => (result.Ticket.Number, result.Status)));
        Assert.Equal((0, Instant.Never), (_client.WaitingCount, _client.NextDeadline));
    }

    [Fact]
    public void Unsent_change_ends_as_Stopped_when_the_client_stops()
    {
        _client.Change(_now, new Ticket(1), new byte[1], Deadline);
        _client.Stop();
        Assert.Equal(ClientStatus.Stopped, Assert.Single(_outbox.Results).Status);
    }

    private void Follow(long epoch = 1, params int[] seats) =>
        _client.Follow(
            _now,
            new RegisterId(PaxosCluster.Incarnation, epoch),
            Configuration.Of(epoch, (seats.Length == 0 ? [1, 2, 3] : seats).Select(seat => PaxosCluster.Id(seat))));

    private (NodeId To, Proposal Proposal) Change(long ticket)
    {
        _client.Change(_now, new Ticket(ticket), Encoding.ASCII.GetBytes($"{ticket}"), Deadline);
        return TakeOne();
    }

    private void Answer(NodeId from, (NodeId To, Proposal Proposal) sent, ProposalStatus verdict, string result = "", NodeId leader = default) =>
        _client.OnAnswer(_now, from, new ProposalAnswer(sent.Proposal.Change.Id, verdict, Encoding.ASCII.GetBytes(result), new NodeInstance(leader, 1)));

    private (NodeId To, Proposal Proposal) TickOne()
    {
        _now = _client.NextDeadline;
        _client.OnTick(_now);
        return TakeOne();
    }

    private (NodeId To, Proposal Proposal) TakeOne() => Assert.Single(Take());

    private List<(NodeId To, Proposal Proposal)> Take()
    {
        var sent = _outbox.Proposals.ToList();
        _outbox.Proposals.Clear();
        return sent;
    }
}
