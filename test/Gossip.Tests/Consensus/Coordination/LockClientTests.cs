using Gossip.Coordination;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>The requests, grants and releases of the locks of one node.</summary>
public sealed class LockClientTests
{
    private readonly LockAgentHarness _node = new();

    [Fact]
    public void Node_that_uses_no_lock_sends_nothing()
    {
        _node.Pass(60);

        Assert.Empty(_node.Sent);
        Assert.Equal(Instant.Never, _node.Agent.NextDeadline);
    }

    [Fact]
    public void Answer_to_a_renewal_lists_each_lock_only_once()
    {
        for (var i = 0; i < 10_000; i++)
        {
            _node.Request($"{i}");
        }

        _node.Pass(11);

        Assert.Equal([10_000, 0, 0], _node.ListedLocks);
        Assert.Equal(10_000, _node.Updates.Count);
    }

    [Fact]
    public void Late_grant_is_listed_again_while_an_earlier_release_is_unanswered()
    {
        var request = _node.Request("a");
        _node.Request("b");
        _node.IsCut = true;
        _node.Agent.Release(_node.Now, request);
        _node.CarryOut();
        var release = Assert.Single(_node.Unanswered);
        _node.Unanswered.Clear();
        _node.State = _node.State.Apply(release.Change, out var released);
        _node.State = _node.State.Apply(_node.Sent.OfType<RequestLock>().First(), out _); // a late copy
        _node.IsCut = false;
        _node.Pass(3.4);

        _node.Agent.OnResult(_node.Now, release.Ticket, released);
        _node.Pass(3.4);

        Assert.Null(_node.State.FindLock("a"));
    }

    [Fact]
    public void Waiting_request_is_granted_by_an_event_of_the_coordinator()
    {
        var other = _node.Occupy("a");
        var request = _node.Request("a");
        Assert.Empty(_node.Updates);

        _node.Free(other);
        var token = _node.State.FindLock("a")!.Holders.Keys.Single();
        _node.Agent.OnEvent(_node.Now, new CoordinationEvent(_node.State.Locks.Leases.Keys.Last(), request, token, _node.State.Version));
        _node.CarryOut();

        Assert.Equal(new LockUpdate(request, LockUpdateKind.Granted, token), Assert.Single(_node.Updates));
    }

    [Fact]
    public void Next_renewal_replaces_a_lost_event()
    {
        var other = _node.Occupy("a");
        _node.Request("a");
        _node.Free(other);

        _node.Pass(3.4);

        Assert.Equal(LockUpdateKind.Granted, Assert.Single(_node.Updates).Kind);
    }

    [Fact]
    public void Waiting_request_leaves_the_queue_at_its_deadline()
    {
        _node.Occupy("a");
        _node.Request("a", patience: 5);
        _node.Pass(5.1);

        Assert.Equal((LockUpdateKind.Refused, CoordinationOutcome.Refused), (Assert.Single(_node.Updates).Kind, _node.Updates[0].Outcome));
        Assert.Empty(_node.State.FindLock("a")!.Waiting);
        Assert.Equal(0, _node.Agent.ClaimCount);
    }

    [Fact]
    public void Request_without_a_majority_times_out()
    {
        _node.IsCut = true;
        _node.Request("a", patience: 5);
        _node.Pass(5.1);

        Assert.Equal(LockUpdateKind.TimedOut, Assert.Single(_node.Updates).Kind);
    }

    [Fact]
    public void Release_is_sent_until_it_is_decided()
    {
        var request = _node.Request("a");
        _node.IsCut = true;
        _node.Agent.Release(_node.Now, request);
        _node.CarryOut();
        var release = _node.Unanswered.Single(item => item.Change is ReleaseLock);
        _node.Pass(1);

        _node.Unanswered.Remove(release);
        _node.Agent.OnResult(_node.Now, release.Ticket, result: null);
        _node.IsCut = false;
        _node.CarryOut();

        Assert.Equal(2, _node.Sent.OfType<ReleaseLock>().Count());
        Assert.Null(_node.State.FindLock("a"));
    }

    [Fact]
    public void Lock_that_no_user_knows_of_is_released()
    {
        _node.Request("a");
        var lease = _node.State.Locks.Leases.Keys.Single();
        _node.State = _node.State.Apply(new RequestLock(lease, 99, "late copy", LockSharing.Exclusive, Waits: true), out _);

        _node.Pass(3.4);

        Assert.Null(_node.State.FindLock("late copy"));
        Assert.NotNull(_node.State.FindLock("a"));
    }

    [Fact]
    public void Waiting_request_keeps_its_place_when_renewals_were_late()
    {
        _node.Occupy("a");
        _node.Request("a");
        var place = _node.State.FindLock("a")!.Waiting.Keys.Single();
        _node.IsCut = true;
        _node.Pass(12);
        _node.IsCut = false;
        _node.Pass(4);

        Assert.Equal(place, _node.State.FindLock("a")!.Waiting.Keys.Single());
        Assert.Single(_node.Sent.OfType<OpenLease>());
    }

    [Fact]
    public void Ended_lease_is_replaced_and_waiting_requests_ask_again()
    {
        var other = _node.Occupy("a");
        _node.Request("a");
        _node.Request("b");
        _node.State = _node.State.Apply(new AdvanceTime([_node.State.Locks.Leases.Keys.Last()], TimeSpan.Zero, EndsPause: false), out _);

        _node.Pass(3.4);
        Assert.Equal([LockUpdateKind.Granted, LockUpdateKind.Lost], _node.Updates.Select(news => news.Kind));
        _node.Free(other);
        _node.Pass(3.4);
        Assert.Equal(LockUpdateKind.Granted, _node.Updates[^1].Kind);
    }

    [Fact]
    public void Confirmation_asks_the_majority_and_fails_after_a_loss()
    {
        var request = _node.Request("a");
        _node.Agent.Confirm(_node.Now, new Ticket(1), request);
        _node.Agent.Confirm(_node.Now, new Ticket(2), request + 1);
        _node.CarryOut();
        Assert.Equal([(new Ticket(2), false), (new Ticket(1), true)], _node.Confirmed);

        _node.IsCut = true;
        _node.Agent.Confirm(_node.Now, new Ticket(3), request);
        _node.CarryOut();
        _node.Pass(9.1);
        Assert.Equal((new Ticket(3), false), _node.Confirmed[^1]);
    }

    [Fact]
    public void Unused_lease_is_closed()
    {
        var request = _node.Request("a");
        _node.Agent.Release(_node.Now, request);
        _node.CarryOut();
        _node.Pass(30);

        Assert.Empty(_node.State.Locks.Leases);
        Assert.Equal(Instant.Never, _node.Agent.NextDeadline);
    }

    [Fact]
    public void Stop_frees_locks_at_once()
    {
        _node.Request("a");
        _node.Agent.Close(_node.Now);
        _node.CarryOut();

        Assert.Equal(LockUpdateKind.Lost, _node.Updates[^1].Kind);
        Assert.Empty(_node.State.Locks.Leases);
    }

    [Fact]
    public void Refused_lease_fails_the_requests_and_is_tried_again_after_a_pause()
    {
        var locks = _node.State.Locks;
        _node.State = _node.State with { Locks = locks with { Bytes = CoordinationLimits.MaxBytes } };
        _node.IsCut = true;
        _node.Agent.Watch(_node.Now, watches: true);
        _node.Request("a");

        _node.Answer(Assert.Single(_node.Unanswered));
        _node.CarryOut();
        Assert.Equal((LockUpdateKind.Refused, CoordinationOutcome.Full), (Assert.Single(_node.Updates).Kind, _node.Updates[0].Outcome));
        Assert.True(_node.Updates[0].Number > CoordinationLimits.MaxBytes);
        Assert.Equal(0, _node.Agent.ClaimCount);

        _node.Pass(0.9);
        Assert.Empty(_node.Unanswered);
        (_node.IsCut, _node.State) = (false, _node.State with { Locks = locks });
        _node.Pass(0.2);
        Assert.Single(_node.State.Locks.Watching);
    }

    [Fact]
    public void Watching_keeps_the_lease_and_survives_a_new_one()
    {
        _node.Agent.Watch(_node.Now, watches: true);
        _node.CarryOut();
        Assert.Single(_node.State.Locks.Watching);
        _node.State = _node.State.Apply(new AdvanceTime([_node.State.Locks.Leases.Keys.Last()], TimeSpan.Zero, EndsPause: false), out _);
        _node.Pass(60);
        Assert.Single(_node.State.Locks.Watching);

        _node.Agent.Watch(_node.Now, watches: false);
        _node.CarryOut();
        Assert.Empty(_node.State.Locks.Watching);
    }
}
