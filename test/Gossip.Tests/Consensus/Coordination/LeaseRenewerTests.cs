using Gossip.Coordination;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>The renewal and the expiry of the lease of one node, seen through the locks that depend on it.</summary>
public sealed class LeaseRenewerTests
{
    private readonly LockAgentHarness _node = new();

    [Fact]
    public void One_lease_carries_all_locks_and_is_renewed_every_third_of_its_time()
    {
        _node.Request("a");
        _node.Request("b");
        _node.Pass(30);

        Assert.Equal([LockUpdateKind.Granted, LockUpdateKind.Granted], _node.Updates.Select(news => news.Kind));
        Assert.Single(_node.Sent.OfType<OpenLease>());
        Assert.InRange(_node.Sent.OfType<RenewLease>().Count(), 8, 9);
    }

    [Fact]
    public void Lock_is_lost_nine_tenths_of_the_lease_time_after_the_last_renewal()
    {
        _node.Request("a");
        _node.Pass(1);
        _node.IsCut = true;

        _node.Pass(7.9);
        Assert.True(_node.Agent.Validity!.GetRemaining(_node.Now) > TimeSpan.Zero);
        _node.Pass(0.2);
        Assert.Equal(LockUpdateKind.Lost, _node.Updates[^1].Kind);
        Assert.Null(_node.Agent.Validity);
    }

    [Fact]
    public void Slow_answer_to_a_renewal_does_not_prolong_the_lease()
    {
        _node.Request("a");
        _node.IsCut = true;
        _node.Pass(3.34);
        var renewal = Assert.Single(_node.Unanswered);
        _node.Pass(3);

        _node.Answer(renewal);

        Assert.InRange(_node.Agent.Validity!.GetRemaining(_node.Now).TotalSeconds, 5.9, 6.1);
    }

    [Fact]
    public void Answer_to_a_replaced_renewal_keeps_the_lock()
    {
        _node.Request("a");
        _node.IsCut = true;
        _node.Pass(3.34);
        var replaced = Assert.Single(_node.Unanswered);
        _node.Pass(4);

        Assert.Contains(replaced, _node.Unanswered);
        _node.Answer(replaced);
        _node.Pass(4.9);
        Assert.Equal(LockUpdateKind.Granted, Assert.Single(_node.Updates).Kind);
        _node.Pass(0.2);
        Assert.Equal(LockUpdateKind.Lost, _node.Updates[^1].Kind);
    }

    [Fact]
    public void Overtaken_answer_does_not_shorten_the_lease()
    {
        _node.Request("a");
        _node.IsCut = true;
        _node.Pass(6.7);
        var (older, newer) = (_node.Unanswered[0], _node.Unanswered[1]);

        _node.Answer(newer);
        _node.Answer(older);

        Assert.InRange(_node.Agent.Validity!.GetRemaining(_node.Now).TotalSeconds, 8.9, 9);
    }

    [Fact]
    public void Confirmation_needs_a_renewal_that_was_sent_after_it()
    {
        var request = _node.Request("a");
        _node.IsCut = true;
        _node.Pass(4);
        _node.Agent.Confirm(_node.Now, new Ticket(1), request);
        _node.Pass(2.7);

        _node.Answer(_node.Unanswered[0]);
        _node.CarryOut();
        Assert.Empty(_node.Confirmed);
        _node.Answer(_node.Unanswered[0]);
        _node.CarryOut();
        Assert.Equal((new Ticket(1), true), Assert.Single(_node.Confirmed));
    }

    [Fact]
    public void Confirmation_fails_when_its_renewal_is_replaced()
    {
        var request = _node.Request("a");
        _node.IsCut = true;
        _node.Agent.Confirm(_node.Now, new Ticket(1), request);
        _node.CarryOut();

        _node.Pass(3.3);
        Assert.Empty(_node.Confirmed);
        _node.Pass(0.1);
        Assert.Equal((new Ticket(1), false), Assert.Single(_node.Confirmed));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(10)]
    [InlineData(300)]
    public void At_most_two_renewals_are_unanswered(int leaseSeconds)
    {
        _node.UseLeaseTime(TimeSpan.FromSeconds(leaseSeconds));
        _node.Agent.Watch(_node.Now, watches: true);
        _node.CarryOut();
        _node.IsCut = true;

        _node.Pass(60.5);

        Assert.Equal(2, _node.Unanswered.Count(item => item.Change is RenewLease));
    }

    [Fact]
    public void Renewal_after_a_loss_begins_another_series()
    {
        _node.Request("a");
        var granted = _node.Agent.Validity!.LeaseEpoch;
        _node.Pass(5);
        Assert.Equal(granted, _node.Agent.Validity!.LeaseEpoch);

        _node.Steady += TimeSpan.FromSeconds(9.1); // the process was paused
        _node.WallTicks += TimeSpan.FromSeconds(9.1).Ticks;
        _node.Pass(1);

        Assert.Equal(LockUpdateKind.Lost, _node.Updates[^1].Kind);
        Assert.True(_node.Agent.Validity!.LeaseEpoch > granted);
    }

    [Fact]
    public void Wall_clock_shows_a_sleep_that_the_other_clocks_miss()
    {
        _node.Request("a");
        _node.WallTicks += TimeSpan.FromSeconds(9.1).Ticks;

        Assert.True(_node.Agent.Validity!.GetRemaining(_node.Now) <= TimeSpan.Zero);
        _node.Pass(0.3);
        Assert.Equal(LockUpdateKind.Lost, _node.Updates[^1].Kind);
    }

    [Fact]
    public void Sleep_counts_although_the_wall_clock_is_set_back_meanwhile()
    {
        _node.Request("a");
        _node.SleptTicks += TimeSpan.FromSeconds(9.1).Ticks;
        _node.WallTicks -= TimeSpan.FromSeconds(20).Ticks;

        Assert.True(_node.Agent.Validity!.GetRemaining(_node.Now) <= TimeSpan.Zero);
        _node.Pass(0.3);
        Assert.Equal(LockUpdateKind.Lost, _node.Updates[^1].Kind);
    }

    [Fact]
    public void Lease_is_renewed_at_once_after_a_short_sleep()
    {
        _node.Request("a");
        _node.SleptTicks += TimeSpan.FromSeconds(8).Ticks;
        _node.Pass(5);

        Assert.Equal(LockUpdateKind.Granted, Assert.Single(_node.Updates).Kind);
    }

    [Theory]
    [InlineData(2, 1.8, 15)]
    [InlineData(300, 270, 3)]
    public void Renewals_and_expiry_follow_the_lease_time(int seconds, double usableSeconds, int renewalsInTenSeconds)
    {
        _node.UseLeaseTime(TimeSpan.FromSeconds(seconds));
        _node.Request("a");
        _node.Pass(10.01);
        Assert.Equal(renewalsInTenSeconds, _node.Sent.OfType<RenewLease>().Count());

        _node.IsCut = true;
        _node.Pass(usableSeconds - 0.02);
        Assert.Single(_node.Updates);
        _node.Pass(0.02);
        Assert.Equal(LockUpdateKind.Lost, _node.Updates[^1].Kind);
    }

    [Fact]
    public void Wall_clock_that_is_set_back_does_not_prolong_the_lease()
    {
        _node.Request("a");
        _node.IsCut = true;
        _node.WallTicks -= TimeSpan.FromHours(1).Ticks;
        _node.Pass(9.1);

        Assert.Equal(LockUpdateKind.Lost, _node.Updates[^1].Kind);
    }
}
