using Gossip.Coordination;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Simulation.Coordination;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>How long it takes until another node has a lock, in a cluster without other faults.</summary>
public sealed class TakeoverTests
{
    private static readonly TimeSpan LeaseTime = TimeSpan.FromSeconds(10);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Crashed_holder_frees_its_lock_within_lease_time_plus_two_seconds(int seed)
    {
        var world = Create((ulong)seed);
        var (holder, next) = (Outsider(world, 0), Outsider(world, 1));
        Take(world, holder);
        Request(next);
        world.Run(TimeSpan.FromSeconds(seed));

        var time = TimeUntilGranted(world, next, holder.Kill);

        Assert.InRange(time, TimeSpan.FromSeconds(6), LeaseTime + TimeSpan.FromSeconds(2));
    }

    /// <summary>The connections of a killed process close. Those of a machine that failed do not, so the voters must miss its rounds first.</summary>
    [Theory]
    [InlineData(4, true, 1.5)]
    [InlineData(5, true, 1.5)]
    [InlineData(6, true, 1.5)]
    [InlineData(1, false, 2)]
    [InlineData(2, false, 2)]
    [InlineData(3, false, 2)]
    [InlineData(4, false, 2)]
    [InlineData(5, false, 2)]
    [InlineData(6, false, 2)]
    [InlineData(7, false, 2)]
    [InlineData(8, false, 2)]
    [InlineData(9, false, 2)]
    [InlineData(10, false, 2)]
    [Slow]
    public void Crashed_coordinator_frees_its_lock_soon_after_the_lease_time(int seed, bool closes, double extraSeconds)
    {
        var world = Create((ulong)seed);
        var holder = world.Nodes.Single(node => node.Engine.IsLeading);
        var next = Outsider(world, 0);
        Take(world, holder);
        Request(next);
        world.Run(TimeSpan.FromSeconds(1 + (0.37 * seed))); // at different times between two rounds

        var time = TimeUntilGranted(world, next, () =>
        {
            holder.Kill();
            foreach (var other in world.Nodes.Where(other => other.IsUp && closes))
            {
                other.Miss(holder);
            }
        });

        Assert.InRange(time, TimeSpan.FromSeconds(6), LeaseTime + TimeSpan.FromSeconds(extraSeconds));
    }

    /// <summary>A voter without a disk is replaced after 5 s. A new count of the lease from then on would take half of its time again.</summary>
    [Theory]
    [InlineData(4)]
    [InlineData(5)]
    public void Replacement_of_the_crashed_coordinator_as_a_voter_does_not_prolong_its_lease(int seed)
    {
        var world = Create((ulong)seed, isDurable: false);
        var holder = world.Nodes.Single(node => node.Engine.IsLeading);
        var next = Outsider(world, 0);
        Take(world, holder);
        Request(next);
        world.Run(TimeSpan.FromSeconds(1));

        var time = TimeUntilGranted(world, next, holder.Kill);

        Assert.InRange(time, TimeSpan.FromSeconds(6), LeaseTime + TimeSpan.FromSeconds(2));
        Assert.DoesNotContain(next.Engine.Configuration!.Acceptors, seat => seat.Node == holder.Id);
    }

    /// <summary>Voters that kept replacing a slow coordinator would delay the end of a lease.</summary>
    [Theory]
    [InlineData(100, 12)]
    [InlineData(300, 12)]
    [InlineData(600, 15)]
    [InlineData(1000, 15)]
    [Slow]
    public void Crashed_holder_frees_its_lock_also_on_slow_disks(int flushMilliseconds, int seconds)
    {
        var world = Create(1);
        var (holder, next) = (Outsider(world, 0), Outsider(world, 1));
        Take(world, holder);
        Request(next);
        for (var step = 1; step <= 10; step++)
        {
            world.SlowFlush = TimeSpan.FromMilliseconds(flushMilliseconds * step / 10);
            world.Run(TimeSpan.FromSeconds(20));
        }

        Assert.InRange(TimeUntilGranted(world, next, holder.Kill), TimeSpan.FromSeconds(6), TimeSpan.FromSeconds(seconds));
    }

    [Theory]
    [InlineData(2, false)]
    [InlineData(2, true)]
    [InlineData(45, false)]
    [InlineData(45, true)]
    [Slow]
    public void Crashed_holder_frees_its_lock_within_two_seconds_of_any_lease_time(int leaseSeconds, bool isCoordinator)
    {
        for (var seed = 1; seed <= 5; seed++)
        {
            var world = Create((ulong)seed, leaseSeconds: leaseSeconds);
            var (holder, next) = (isCoordinator ? world.Nodes.Single(node => node.Engine.IsLeading) : Outsider(world, 1), Outsider(world, 0));
            Take(world, holder);
            Request(next);
            world.Run(TimeSpan.FromSeconds(1 + (0.37 * seed)));

            Assert.InRange(TimeUntilGranted(world, next, holder.Kill).TotalSeconds, leaseSeconds * 0.6, leaseSeconds + 2);
        }
    }

    /// <summary>The voters stand still for 0.7 s every 7 s, together or one after the other. Each stall can change the coordinator.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(0.3)]
    [InlineData(2.33)]
    [InlineData(4.66)]
    [Slow]
    public void Crashed_holder_frees_its_lock_although_the_voters_stall(double offsetSeconds)
    {
        for (var seed = 1; seed <= 5; seed++)
        {
            var (world, holder, next) = CreateWithStalls((ulong)seed, offsetSeconds);

            Assert.InRange(TimeUntilGranted(world, next, holder.Kill).TotalSeconds, 6, 12);
        }
    }

    [Fact]
    public void Crashed_holder_frees_its_lock_although_stalls_change_the_coordinator()
    {
        var (world, holder, next) = CreateWithStalls(1, offsetSeconds: 2.33);
        TakeOverAgainAndAgain(world);

        Assert.InRange(TimeUntilGranted(world, next, holder.Kill).TotalSeconds, 6, 12);
    }

    [Fact]
    public void Stalls_keep_a_dead_holders_lock_if_coordinators_pass_on_no_note()
    {
        var (world, holder, next) = CreateWithStalls(1, offsetSeconds: 2.33, new IgnoredNote());
        TakeOverAgainAndAgain(world);

        holder.Kill();
        world.Run(TimeSpan.FromSeconds(30));

        Assert.Empty(next.Updates);
    }

    /// <summary>The renewal waits at the voter while it takes over, and is newer than the note that the voter gets.</summary>
    [Fact]
    public void Renewal_that_causes_a_takeover_counts_for_the_new_coordinator()
    {
        for (var seed = 1; seed <= 5; seed++)
        {
            var world = Create((ulong)seed);
            var (holder, writer) = (Outsider(world, 0), Outsider(world, 1));
            Take(world, holder);
            world.Run(TimeSpan.FromSeconds(2.7));
            writer.Write(new WriteStore([], []), TimeSpan.FromSeconds(1), static _ => { });
            world.Run(TimeSpan.FromSeconds(0.1));
            world.Nodes.Single(node => node.Engine.IsLeading).Kill();
            var before = holder.Agent.Validity;
            Assert.True(world.Run(TimeSpan.FromSeconds(3), () => holder.Agent.Validity != before));

            TimeUntilGranted(world, writer, () =>
            {
                world.Cut(holder.Index, hears: false);
                Request(writer);
            });

            Assert.False(holder.IsLeaseValid);
        }
    }

    /// <summary>The coordinator's machine fails, so no connection closes. No other call makes a voter take over.</summary>
    [Theory]
    [InlineData(0.5)]
    [InlineData(10)]
    [InlineData(16)]
    [InlineData(18.5)]
    [InlineData(19.9)]
    [Slow]
    public void Time_to_live_survives_a_crash_of_the_coordinator(double crashSeconds)
    {
        for (var seed = 1; seed <= 5; seed++)
        {
            var world = Create((ulong)seed);
            var (start, coordinator) = (world.Now, world.Nodes.Single(node => node.Engine.IsLeading));
            var voter = world.Nodes.First(node => node.Engine.IsVoter && node != coordinator);
            Outsider(world, 0).Write(
                new WriteStore([], [new SetEntry("code", PayloadKind.Text, default, TimeSpan.FromSeconds(20))]), TimeSpan.FromSeconds(1), static _ => { });
            world.Run(TimeSpan.FromSeconds(crashSeconds / coordinator.Clock.Rate));

            coordinator.Kill();
            Assert.True(world.Run(TimeSpan.FromSeconds(40), () => StateOf(voter).Find("code") is null));

            Assert.InRange(TimeSpan.FromTicks(world.Now - start).TotalSeconds, 20 / world.Nodes.Max(node => node.Clock.Rate), 22);
        }
    }

    [Fact]
    public void Release_reaches_the_next_in_line_at_once()
    {
        var world = Create(5);
        var (holder, next) = (Outsider(world, 0), Outsider(world, 1));
        var request = Take(world, holder);
        Request(next);
        world.Run(TimeSpan.FromSeconds(1));

        var time = TimeUntilGranted(world, next, () => holder.Use((agent, now) => agent.Release(now, request)));

        Assert.True(time < TimeSpan.FromMilliseconds(100), $"{time}");
    }

    [Fact]
    public void Shutdown_of_the_holder_gives_its_lock_to_the_next_at_once()
    {
        var world = Create(6);
        var (holder, next) = (Outsider(world, 0), Outsider(world, 1));
        Take(world, holder);
        Request(next);
        world.Run(TimeSpan.FromSeconds(1));

        var time = TimeUntilGranted(world, next, () => holder.Use((agent, now) => agent.Close(now)));

        Assert.True(time < TimeSpan.FromMilliseconds(100), $"{time}");
    }

    [Fact]
    public void Crash_of_the_coordinator_costs_no_node_its_lock()
    {
        var world = Create(7);
        var holder = Outsider(world, 0);
        Take(world, holder);

        world.Nodes.Single(node => node.Engine.IsLeading).Kill();
        world.Run(TimeSpan.FromMinutes(2));

        Assert.Equal([LockUpdateKind.Granted], holder.Updates.Select(item => item.News.Kind));
        Assert.True(holder.IsLeaseValid);
    }

    /// <summary>A single voter was paused for longer than the lease time: the renewals of all nodes wait in its socket.</summary>
    [Theory]
    [InlineData(null, true)]
    [InlineData(nameof(IgnoredGap), false)]
    public void Pause_of_the_coordinator_ends_no_lease_of_another_node(string? bug, bool keeps)
    {
        var world = Create(8, nodes: 2, bug is null ? null : CoordinationBug.All[bug]());
        var voter = world.Nodes.Single(node => node.Engine.IsLeading);
        var other = world.Nodes.Single(node => node != voter);
        Take(world, other);
        var lease = LeaseOf(other, voter);
        world.Run(TimeSpan.FromSeconds(1));

        voter.Pause(sleeps: false);
        world.Run(TimeSpan.FromSeconds(15));
        voter.Resume();
        world.Run(TimeSpan.FromMilliseconds(100));

        Assert.Equal(keeps, StateOf(voter).Locks.Leases.ContainsKey(lease));
    }

    [Fact]
    public void Locks_of_a_dead_node_end_although_no_other_node_uses_locks()
    {
        var world = Create(9);
        var holder = world.Nodes.Single(node => node.Engine.IsLeading);
        Take(world, holder);
        holder.Kill();
        world.Run(TimeSpan.FromSeconds(40));

        CoordinationState? state = null;
        world.Nodes.First(node => node.IsUp).Read(TimeSpan.FromSeconds(5), read => state = read);
        world.Run(TimeSpan.FromSeconds(1));

        Assert.Empty(state!.Locks.Leases);
    }

    private static CoordinationWorld Create(ulong seed, int nodes = 5, CoordinationBug? bug = null, bool isDurable = true, int leaseSeconds = 10)
    {
        var world = new CoordinationWorld(
            new CoordinationSetup { Seed = seed, Nodes = nodes, Users = 0, LeaseTime = TimeSpan.FromSeconds(leaseSeconds), IsDurable = isDurable }, bug);
        world.Start();
        Assert.True(world.Run(TimeSpan.FromMinutes(1), () => world.Nodes.TrueForAll(node => !node.Engine.HistoryId.IsNone)));
        var isWritten = false;
        world.Nodes[0].Write(new WriteStore([], []), TimeSpan.FromSeconds(10), _ => isWritten = true);
        Assert.True(world.Run(TimeSpan.FromSeconds(10), () => isWritten));
        return world;
    }

    private static (CoordinationWorld World, CoordinationNode Holder, CoordinationNode Next) CreateWithStalls(
        ulong seed, double offsetSeconds, CoordinationBug? bug = null)
    {
        var world = Create(seed, bug: bug);
        var (holder, next) = (Outsider(world, 0), Outsider(world, 1));
        Take(world, holder);
        Request(next);
        foreach (var (index, voter) in world.Nodes.Where(node => node.Engine.IsVoter).Index())
        {
            world.After(TimeSpan.FromSeconds(index * offsetSeconds), () => voter.Stall(TimeSpan.FromSeconds(0.7), TimeSpan.FromSeconds(7)));
        }

        world.Run(TimeSpan.FromSeconds(20 + seed));
        Assert.Equal(LockUpdateKind.Granted, Assert.Single(holder.Updates).News.Kind);
        return (world, holder, next);
    }

    /// <summary>A stall of 0.7 s only sometimes outlasts the timeout of a takeover.</summary>
    private static void TakeOverAgainAndAgain(CoordinationWorld world) => world.After(TimeSpan.FromSeconds(2.33), () =>
    {
        var voter = world.Nodes.First(static node => node.Engine is { IsVoter: true, IsLeading: false });
        var change = new Change(new ChangeId(new NodeInstance(voter.Id, 0), 1), 1, default);
        voter.Use((_, now) => voter.Engine.OnProposal(now.Time, new Proposal(change, TimeSpan.FromSeconds(2), TakeOver: true, Position.None)));
        TakeOverAgainAndAgain(world);
    });

    /// <summary>A node that does not vote.</summary>
    private static CoordinationNode Outsider(CoordinationWorld world, int index) =>
        world.Nodes.Where(node => !node.Engine.IsVoter).ElementAt(index);

    private static long Request(CoordinationNode node)
    {
        var request = 0L;
        node.Use((agent, now) => request = agent.Request(now, "leader", LockSharing.Exclusive, waits: true, Instant.Never));
        return request;
    }

    private static long Take(CoordinationWorld world, CoordinationNode node)
    {
        var request = Request(node);
        Assert.True(world.Run(TimeSpan.FromSeconds(5), () => node.Updates.Count > 0));
        return request;
    }

    private static long LeaseOf(CoordinationNode node, CoordinationNode voter) =>
        StateOf(voter).Locks.Leases.Single(lease => lease.Value.Owner == node.Self).Key;

    private static CoordinationState StateOf(CoordinationNode voter) => (CoordinationState)voter.Engine.Acceptor.Value!.State;

    private static TimeSpan TimeUntilGranted(CoordinationWorld world, CoordinationNode next, Action end)
    {
        var start = world.Now;
        end();
        Assert.True(world.Run(TimeSpan.FromMinutes(1), () => next.Updates.Count > 0));
        return TimeSpan.FromTicks(world.Now - start);
    }
}
