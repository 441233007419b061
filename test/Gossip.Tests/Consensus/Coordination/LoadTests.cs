using Gossip.Coordination;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Simulation.Coordination;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>A node with the shortest lease keeps its lock under load, in a simulated cluster with slow disks.</summary>
public sealed class LoadTests
{
    private readonly CoordinationWorld _world = new(new CoordinationSetup { Seed = 1, Users = 0, LeaseTime = TimeSpan.FromSeconds(2) });
    private readonly CoordinationNode _holder;

    public LoadTests()
    {
        _world.Start();
        Assert.True(_world.Run(TimeSpan.FromMinutes(1), () => _world.Nodes.TrueForAll(node => !node.Engine.HistoryId.IsNone)));
        _holder = _world.Nodes[^1];
        Request("leader");
        Assert.True(_world.Run(TimeSpan.FromSeconds(5), () => _holder.Updates.Count > 0));
    }

    [Theory]
    [InlineData(2000, 0)]
    [InlineData(100, CoordinationLimits.SmallValueBytes)]
    [Slow]
    public void Own_writes_wait_and_cost_no_lock(int count, int size)
    {
        _world.SlowFlush = TimeSpan.FromMilliseconds(200);
        var done = 0;
        for (var i = 0; i < count; i++)
        {
            _holder.Write(Write(size), TimeSpan.FromMinutes(1), result => done += result?.Outcome == CoordinationOutcome.Done ? 1 : 0);
        }

        Assert.True(_world.Run(TimeSpan.FromMinutes(1), () => done == count));
        AssertLockIsKept();
    }

    [Fact]
    [Slow]
    public void Release_of_many_locks_costs_no_other_lock()
    {
        var requests = Enumerable.Range(0, 1500).Select(i => Request($"{i}")).ToList();
        Assert.True(_world.Run(TimeSpan.FromSeconds(10), () => _holder.Updates.Count > requests.Count));
        _world.SlowFlush = TimeSpan.FromMilliseconds(200);

        requests.ForEach(request => _holder.Use((agent, now) => agent.Release(now, request)));

        Assert.True(_world.Run(TimeSpan.FromSeconds(30), () => _holder.Agent.ClaimCount == 1));
        AssertLockIsKept();
    }

    /// <summary>Nodes of older versions send all their writes at once. These fill the coordinator's queue, by number or by size.</summary>
    [Theory]
    [InlineData(70_000, 0)]
    [InlineData(600, CoordinationLimits.SmallValueBytes)]
    [Slow]
    public void Full_queue_of_the_coordinator_costs_no_lock(int count, int size)
    {
        for (var step = 1; step <= 4; step++)
        {
            _world.SlowFlush = TimeSpan.FromMilliseconds(50 * step); // gradually, because a takeover would empty the queue
            _world.Run(TimeSpan.FromSeconds(10));
        }

        var coordinator = _world.Nodes.Single(node => node.Engine.IsLeading);
        Flood(count, OperationFormat.Encode(Write(size)));
        Flood(3000, OperationFormat.Encode(Write(0))); // takes the last bytes

        AssertLockIsKept();
        Assert.True(coordinator.Engine.Proposer.WaitingCount > 0);

        void Flood(int changes, byte[] body)
        {
            for (var i = 0; i < changes; i++)
            {
                var id = new ChangeId(new NodeInstance(new NodeId(new UInt128((ulong)changes, (ulong)i % 100)), 1), (ulong)(i / 100) + 1);
                var proposal = new Proposal(new Change(id, id.Sequence, body), TimeSpan.FromMinutes(1), TakeOver: false, Position.None);
                coordinator.Engine.OnProposal(coordinator.Clock.Now.Time, proposal);
            }

            coordinator.Use(static (_, _) => { }); // sends the engine's output
        }
    }

    [Fact]
    public void Renewal_needs_no_room_in_the_session()
    {
        var value = _world.Nodes.Single(node => node.Engine.IsLeading).Engine.Known!;
        var lease = ((CoordinationState)value.State).Locks.Leases.Keys.Single();

        Assert.Equal((ChangeOutcome.TooMany, ChangeOutcome.Done), (Run(Write(0)), Run(new RenewLease(lease))));

        ChangeOutcome Run(CoordinationChange change) =>
            new BatchEvaluator(value).Run(new Change(new ChangeId(_holder.Self, 2 * Sessions.MaxOutstanding), 1, OperationFormat.Encode(change)), out _);
    }

    /// <summary>The coordinator's machine fails, so no connection closes. The node's many unanswered writes must not make its renewal wait longer.</summary>
    [Theory]
    [Long(IsPatient = true)]
    [InlineData(175)]
    [InlineData(250)]
    public void Own_writes_do_not_delay_the_change_of_a_failed_coordinator(int flushMilliseconds) => Assert.All(Enumerable.Range(1, 24), seed =>
    {
        var world = new CoordinationWorld(new CoordinationSetup { Seed = (ulong)seed, Users = 0, LeaseTime = TimeSpan.FromSeconds(5) });
        var holder = world.Nodes[^1];
        world.Start();
        holder.Use(static (agent, now) => agent.Request(now, "leader", LockSharing.Exclusive, waits: true, Instant.Never));
        Assert.True(world.Run(TimeSpan.FromMinutes(1), () => holder.Updates.Count > 0));
        world.SlowFlush = TimeSpan.FromMilliseconds(flushMilliseconds);
        for (var writer = 0; writer < PendingChanges.MaxInFlight; writer++)
        {
            KeepWriting();
        }

        world.Run(TimeSpan.FromSeconds(3 + (0.07 * seed))); // at different times between two renewals
        world.Nodes.First(static node => node.Engine.IsLeading).Kill();
        world.Run(TimeSpan.FromSeconds(5));

        Assert.Equal(LockUpdateKind.Granted, Assert.Single(holder.Updates).News.Kind);

        void KeepWriting() => holder.Write(Write(0), TimeSpan.FromMinutes(1), _ => world.After(TimeSpan.Zero, KeepWriting));
    });

    private static WriteStore Write(int size) => new([], [new SetEntry("key", PayloadKind.Bytes, new byte[size])]);

    private long Request(string name)
    {
        var request = 0L;
        _holder.Use((agent, now) => request = agent.Request(now, name, LockSharing.Exclusive, waits: true, Instant.Never));
        return request;
    }

    private void AssertLockIsKept()
    {
        _world.Run(TimeSpan.FromSeconds(3));
        Assert.DoesNotContain(_holder.Updates, static update => update.News.Kind != LockUpdateKind.Granted);
    }
}
