using Gossip.Coordination;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>The locks of one node against a state that answers at once, unless the test holds the answers back.</summary>
public sealed class LockAgentTests
{
    private static readonly TimeSpan LeaseTime = TimeSpan.FromSeconds(10);
    private static readonly NodeInstance Self = new(new NodeId(new UInt128(0, 1)), 1);

    private readonly LockOutbox _outbox = new();
    private readonly List<LockUpdate> _news = [];
    private readonly List<(long Ticket, CoordinationChange Change, long Deadline)> _held = [];
    private readonly List<CoordinationChange> _sent = [];
    private readonly List<(long, bool)> _confirmed = [];
    private readonly List<int> _listed = [];
    private LockAgent _agent;
    private CoordinationState _state = CoordinationState.Empty;
    private long _steady = TimeSpan.FromHours(1).Ticks;
    private long _wall = TimeSpan.FromDays(100).Ticks;
    private long _slept;
    private bool _isCut;

    public LockAgentTests() => _agent = new LockAgent(Self, "here", LeaseTime, _outbox);

    private Moment Now => new(_steady, (ulong)(_wall / TimeSpan.TicksPerMicrosecond), _steady + _slept);

    [Fact]
    public void Node_that_uses_no_lock_sends_nothing()
    {
        Pass(60);

        Assert.Empty(_sent);
        Assert.Equal(long.MaxValue, _agent.NextDeadline);
    }

    [Fact]
    public void One_lease_carries_all_locks_and_is_renewed_every_third_of_its_time()
    {
        Request("a");
        Request("b");
        Pass(30);

        Assert.Equal([LockUpdateKind.Granted, LockUpdateKind.Granted], _news.Select(news => news.Kind));
        Assert.Single(_sent.OfType<OpenLease>());
        Assert.InRange(_sent.OfType<RenewLease>().Count(), 8, 9);
    }

    [Fact]
    public void Lock_is_lost_nine_tenths_of_the_lease_time_after_the_last_renewal()
    {
        Request("a");
        Pass(1);
        _isCut = true;

        Pass(7.9);
        Assert.True(_agent.Validity!.GetRemaining(Now) > TimeSpan.Zero);
        Pass(0.2);
        Assert.Equal(LockUpdateKind.Lost, _news[^1].Kind);
        Assert.Null(_agent.Validity);
    }

    [Fact]
    public void Slow_answer_to_a_renewal_does_not_prolong_the_lease()
    {
        Request("a");
        _isCut = true;
        Pass(3.34);
        var renewal = Assert.Single(_held);
        Pass(3);

        Answer(renewal);

        Assert.InRange(_agent.Validity!.GetRemaining(Now).TotalSeconds, 5.9, 6.1);
    }

    [Fact]
    public void Answer_to_a_replaced_renewal_keeps_the_lock()
    {
        Request("a");
        _isCut = true;
        Pass(3.34);
        var replaced = Assert.Single(_held);
        Pass(4);

        Assert.Contains(replaced, _held);
        Answer(replaced);
        Pass(4.9);
        Assert.Equal(LockUpdateKind.Granted, Assert.Single(_news).Kind);
        Pass(0.2);
        Assert.Equal(LockUpdateKind.Lost, _news[^1].Kind);
    }

    [Fact]
    public void Overtaken_answer_does_not_shorten_the_lease()
    {
        Request("a");
        _isCut = true;
        Pass(6.7);
        var (older, newer) = (_held[0], _held[1]);

        Answer(newer);
        Answer(older);

        Assert.InRange(_agent.Validity!.GetRemaining(Now).TotalSeconds, 8.9, 9);
    }

    [Fact]
    public void Confirmation_needs_a_renewal_that_was_sent_after_it()
    {
        var request = Request("a");
        _isCut = true;
        Pass(4);
        _agent.Confirm(Now, 1, request);
        Pass(2.7);

        Answer(_held[0]);
        CarryOut();
        Assert.Empty(_confirmed);
        Answer(_held[0]);
        CarryOut();
        Assert.Equal((1, true), Assert.Single(_confirmed));
    }

    [Fact]
    public void Confirmation_fails_when_its_renewal_is_replaced()
    {
        var request = Request("a");
        _isCut = true;
        _agent.Confirm(Now, 1, request);
        CarryOut();

        Pass(3.3);
        Assert.Empty(_confirmed);
        Pass(0.1);
        Assert.Equal((1, false), Assert.Single(_confirmed));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(10)]
    [InlineData(300)]
    public void At_most_two_renewals_are_unanswered(int leaseSeconds)
    {
        _agent = new LockAgent(Self, "here", TimeSpan.FromSeconds(leaseSeconds), _outbox);
        _agent.Watch(Now, watches: true);
        CarryOut();
        _isCut = true;

        Pass(60.5);

        Assert.Equal(2, _held.Count(item => item.Change is RenewLease));
    }

    [Fact]
    public void Renewal_after_a_loss_begins_another_series()
    {
        Request("a");
        var granted = _agent.Validity!.LeaseEpoch;
        Pass(5);
        Assert.Equal(granted, _agent.Validity!.LeaseEpoch);

        _steady += TimeSpan.FromSeconds(9.1).Ticks; // the process was paused
        _wall += TimeSpan.FromSeconds(9.1).Ticks;
        Pass(1);

        Assert.Equal(LockUpdateKind.Lost, _news[^1].Kind);
        Assert.True(_agent.Validity!.LeaseEpoch > granted);
    }

    [Fact]
    public void Wall_clock_shows_a_sleep_that_the_other_clocks_miss()
    {
        Request("a");
        _wall += TimeSpan.FromSeconds(9.1).Ticks;

        Assert.True(_agent.Validity!.GetRemaining(Now) <= TimeSpan.Zero);
        Pass(0.3);
        Assert.Equal(LockUpdateKind.Lost, _news[^1].Kind);
    }

    [Fact]
    public void Sleep_counts_although_the_wall_clock_is_set_back_meanwhile()
    {
        Request("a");
        _slept += TimeSpan.FromSeconds(9.1).Ticks;
        _wall -= TimeSpan.FromSeconds(20).Ticks;

        Assert.True(_agent.Validity!.GetRemaining(Now) <= TimeSpan.Zero);
        Pass(0.3);
        Assert.Equal(LockUpdateKind.Lost, _news[^1].Kind);
    }

    [Fact]
    public void Lease_is_renewed_at_once_after_a_short_sleep()
    {
        Request("a");
        _slept += TimeSpan.FromSeconds(8).Ticks;
        Pass(5);

        Assert.Equal(LockUpdateKind.Granted, Assert.Single(_news).Kind);
    }

    [Fact]
    public void Answer_to_a_renewal_lists_each_lock_only_once()
    {
        for (var i = 0; i < 10_000; i++)
        {
            Request($"{i}");
        }

        Pass(11);

        Assert.Equal([10_000, 0, 0], _listed);
        Assert.Equal(10_000, _news.Count);
    }

    [Fact]
    public void Late_grant_is_listed_again_while_an_earlier_release_is_unanswered()
    {
        var request = Request("a");
        Request("b");
        _isCut = true;
        _agent.Release(Now, request);
        CarryOut();
        var release = Assert.Single(_held);
        _held.Clear();
        _state = _state.Apply(release.Change, out var released);
        _state = _state.Apply(_sent.OfType<RequestLock>().First(), out _); // a late copy
        _isCut = false;
        Pass(3.4);

        _agent.OnResult(Now, release.Ticket, released);
        Pass(3.4);

        Assert.Null(_state.FindLock("a"));
    }

    [Theory]
    [InlineData(2, 1.8, 15)]
    [InlineData(300, 270, 3)]
    public void Renewals_and_expiry_follow_the_lease_time(int seconds, double usableSeconds, int renewalsInTenSeconds)
    {
        _agent = new LockAgent(Self, "here", TimeSpan.FromSeconds(seconds), _outbox);
        Request("a");
        Pass(10.01);
        Assert.Equal(renewalsInTenSeconds, _sent.OfType<RenewLease>().Count());

        _isCut = true;
        Pass(usableSeconds - 0.02);
        Assert.Single(_news);
        Pass(0.02);
        Assert.Equal(LockUpdateKind.Lost, _news[^1].Kind);
    }

    [Fact]
    public void Wall_clock_that_is_set_back_does_not_prolong_the_lease()
    {
        Request("a");
        _isCut = true;
        _wall -= TimeSpan.FromHours(1).Ticks;
        Pass(9.1);

        Assert.Equal(LockUpdateKind.Lost, _news[^1].Kind);
    }

    [Fact]
    public void Waiting_request_is_granted_by_an_event_of_the_coordinator()
    {
        var other = Occupy("a");
        var request = Request("a");
        Assert.Empty(_news);

        Free(other);
        var token = _state.FindLock("a")!.Holders.Keys.Single();
        _agent.OnEvent(Now, new CoordinationEvent(_state.Locks.Leases.Keys.Last(), request, token, _state.Version));
        CarryOut();

        Assert.Equal(new LockUpdate(request, LockUpdateKind.Granted, token), Assert.Single(_news));
    }

    [Fact]
    public void Next_renewal_replaces_a_lost_event()
    {
        var other = Occupy("a");
        Request("a");
        Free(other);

        Pass(3.4);

        Assert.Equal(LockUpdateKind.Granted, Assert.Single(_news).Kind);
    }

    [Fact]
    public void Waiting_request_leaves_the_queue_at_its_deadline()
    {
        Occupy("a");
        Request("a", patience: 5);
        Pass(5.1);

        Assert.Equal((LockUpdateKind.Refused, CoordinationOutcome.Refused), (Assert.Single(_news).Kind, _news[0].Outcome));
        Assert.Empty(_state.FindLock("a")!.Waiting);
        Assert.Equal(0, _agent.ClaimCount);
    }

    [Fact]
    public void Request_without_a_majority_times_out()
    {
        _isCut = true;
        Request("a", patience: 5);
        Pass(5.1);

        Assert.Equal(LockUpdateKind.TimedOut, Assert.Single(_news).Kind);
    }

    [Fact]
    public void Release_is_sent_until_it_is_decided()
    {
        var request = Request("a");
        _isCut = true;
        _agent.Release(Now, request);
        CarryOut();
        var release = _held.Single(item => item.Change is ReleaseLock);
        Pass(1);

        _held.Remove(release);
        _agent.OnResult(Now, release.Ticket, result: null);
        _isCut = false;
        CarryOut();

        Assert.Equal(2, _sent.OfType<ReleaseLock>().Count());
        Assert.Null(_state.FindLock("a"));
    }

    [Fact]
    public void Lock_that_no_user_knows_of_is_released()
    {
        Request("a");
        var lease = _state.Locks.Leases.Keys.Single();
        _state = _state.Apply(new RequestLock(lease, 99, "late copy", LockTerms.Exclusive, Waits: true), out _);

        Pass(3.4);

        Assert.Null(_state.FindLock("late copy"));
        Assert.NotNull(_state.FindLock("a"));
    }

    [Fact]
    public void Waiting_request_keeps_its_place_when_renewals_were_late()
    {
        Occupy("a");
        Request("a");
        var place = _state.FindLock("a")!.Waiting.Keys.Single();
        _isCut = true;
        Pass(12);
        _isCut = false;
        Pass(4);

        Assert.Equal(place, _state.FindLock("a")!.Waiting.Keys.Single());
        Assert.Single(_sent.OfType<OpenLease>());
    }

    [Fact]
    public void Ended_lease_is_replaced_and_waiting_requests_ask_again()
    {
        var other = Occupy("a");
        Request("a");
        Request("b");
        _state = _state.Apply(new AdvanceTime([_state.Locks.Leases.Keys.Last()], TimeSpan.Zero, EndsPause: false), out _);

        Pass(3.4);
        Assert.Equal([LockUpdateKind.Granted, LockUpdateKind.Lost], _news.Select(news => news.Kind));
        Free(other);
        Pass(3.4);
        Assert.Equal(LockUpdateKind.Granted, _news[^1].Kind);
    }

    [Fact]
    public void Confirmation_asks_the_majority_and_fails_after_a_loss()
    {
        var request = Request("a");
        _agent.Confirm(Now, 1, request);
        _agent.Confirm(Now, 2, request + 1);
        CarryOut();
        Assert.Equal([(2, false), (1, true)], _confirmed);

        _isCut = true;
        _agent.Confirm(Now, 3, request);
        CarryOut();
        Pass(9.1);
        Assert.Equal((3, false), _confirmed[^1]);
    }

    [Fact]
    public void Unused_lease_is_closed()
    {
        var request = Request("a");
        _agent.Release(Now, request);
        CarryOut();
        Pass(30);

        Assert.Empty(_state.Locks.Leases);
        Assert.Equal(long.MaxValue, _agent.NextDeadline);
    }

    [Fact]
    public void Stop_frees_locks_at_once()
    {
        Request("a");
        _agent.Close(Now);
        CarryOut();

        Assert.Equal(LockUpdateKind.Lost, _news[^1].Kind);
        Assert.Empty(_state.Locks.Leases);
    }

    [Fact]
    public void Refused_lease_fails_the_requests_and_is_tried_again_after_a_pause()
    {
        var locks = _state.Locks;
        _state = _state with { Locks = locks with { Bytes = CoordinationLimits.MaxBytes } };
        _isCut = true;
        _agent.Watch(Now, watches: true);
        Request("a");

        Answer(Assert.Single(_held));
        CarryOut();
        Assert.Equal((LockUpdateKind.Refused, CoordinationOutcome.Full), (Assert.Single(_news).Kind, _news[0].Outcome));
        Assert.True(_news[0].Number > CoordinationLimits.MaxBytes);
        Assert.Equal(0, _agent.ClaimCount);

        Pass(0.9);
        Assert.Empty(_held);
        (_isCut, _state) = (false, _state with { Locks = locks });
        Pass(0.2);
        Assert.Single(_state.Locks.Watching);
    }

    [Fact]
    public void Watching_keeps_the_lease_and_survives_a_new_one()
    {
        _agent.Watch(Now, watches: true);
        CarryOut();
        Assert.Single(_state.Locks.Watching);
        _state = _state.Apply(new AdvanceTime([_state.Locks.Leases.Keys.Last()], TimeSpan.Zero, EndsPause: false), out _);
        Pass(60);
        Assert.Single(_state.Locks.Watching);

        _agent.Watch(Now, watches: false);
        CarryOut();
        Assert.Empty(_state.Locks.Watching);
    }

    private long Request(string name, double patience = 1000)
    {
        var request = _agent.Request(Now, name, LockTerms.Exclusive, waits: true, _steady + TimeSpan.FromSeconds(patience).Ticks);
        CarryOut();
        return request;
    }

    /// <summary>Another node takes a lock.</summary>
    private long Occupy(string name)
    {
        _state = _state.Apply(new OpenLease(new NodeInstance(new NodeId(new UInt128(0, 2)), 1), LeaseTime, ""), out var lease);
        _state = _state.Apply(new RequestLock(lease.Number, 1, name, LockTerms.Exclusive, Waits: true), out _);
        return lease.Number;
    }

    private void Free(long lease) => _state = _state.Apply(new ReleaseLock(lease, 1), out _);

    private void Pass(double seconds)
    {
        for (var end = _steady + TimeSpan.FromSeconds(seconds).Ticks; _steady < end;)
        {
            var next = Math.Min(end, Math.Max(_agent.NextDeadline, _steady + 1));
            _wall += next - _steady;
            _steady = next;
            foreach (var late in _held.Where(item => item.Deadline <= _steady).ToList())
            {
                _held.Remove(late);
                _agent.OnResult(Now, late.Ticket, result: null);
            }

            _agent.OnTick(Now);
            CarryOut();
        }
    }

    private void CarryOut()
    {
        while (_outbox.Changes.Count + _outbox.Updates.Count + _outbox.Confirmed.Count > 0)
        {
            _news.AddRange(_outbox.Updates);
            _confirmed.AddRange(_outbox.Confirmed);
            _held.AddRange(_outbox.Changes);
            _sent.AddRange(_outbox.Changes.Select(item => item.Change));
            _outbox.Clear();
            foreach (var item in _isCut ? [] : _held.ToList())
            {
                Answer(item);
            }
        }
    }

    private void Answer((long Ticket, CoordinationChange Change, long Deadline) item)
    {
        _held.Remove(item);
        _state = _state.Apply(item.Change, out var result);
        if (item.Change is RenewLease)
        {
            _listed.Add(result.HeldLocks.Length);
        }

        _agent.OnResult(Now, item.Ticket, result);
    }
}
