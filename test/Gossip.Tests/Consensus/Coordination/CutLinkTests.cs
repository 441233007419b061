using Gossip.Coordination;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Simulation.Coordination;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>Silent links between five nodes, in virtual time. The nodes at the ends of a link keep asking voters to take over.</summary>
public sealed class CutLinkTests
{
    private const int NodeCount = 5;

    [Theory]
    [Long(IsPatient = true)]
    [InlineData(2, 0.2)]
    [InlineData(2, 5)]
    [InlineData(10, 0.05)]
    public void No_node_loses_its_lock(int leaseSeconds, double writePauseSeconds) => Assert.All(Links(), link =>
    {
        var world = CreateWithCut(link, leaseSeconds, writePauseSeconds);

        world.Run(TimeSpan.FromSeconds(15));

        Assert.All(world.Nodes, static node => Assert.Equal(LockUpdateKind.Granted, Assert.Single(node.Updates).News.Kind));
    });

    [Theory]
    [Long(IsPatient = true)]
    [InlineData(2)]
    [InlineData(10)]
    public void Crashed_holder_frees_its_lock_on_time(int leaseSeconds) => Assert.All(Links(), link =>
    {
        var world = CreateWithCut(link, leaseSeconds);
        var holder = world.Nodes.Last(node => !node.Engine.IsVoter && node.Index != link.One);
        var next = world.Nodes[link.One];
        Request(next, $"{holder.Index}");
        world.Run(TimeSpan.FromSeconds(3));

        holder.Kill();

        Assert.True(
            world.Run(TimeSpan.FromSeconds(leaseSeconds + 2), () => next.Updates.Count(static update => update.News.Kind == LockUpdateKind.Granted) == 2));
    });

    /// <summary>An older write that is still unanswered keeps the voters from forgetting the request. Opening a lease ends the node's other ones.</summary>
    [Fact]
    [Slow]
    public void Late_copy_of_a_request_for_a_lease_ends_no_lock() => Assert.All(Enumerable.Range(1, 20), static seed =>
    {
        var world = new CoordinationWorld(new CoordinationSetup { Seed = (ulong)seed, Users = 0 });
        var holder = world.Nodes[^1];
        world.Start();
        Assert.True(world.Run(TimeSpan.FromMinutes(1), () => world.Nodes.TrueForAll(static node => !node.Engine.HistoryId.IsNone)));
        world.Cut(holder.Index, hears: true);
        holder.Write(new WriteStore([], []), TimeSpan.FromMinutes(1), static _ => { });
        Request(holder, "job");
        world.Run(TimeSpan.FromSeconds(11));
        world.Heal(holder.Index);
        Assert.True(world.Run(TimeSpan.FromSeconds(20), () => holder.Updates.Count > 0));

        var coordinator = world.Nodes.First(static node => node.Engine.IsLeading);
        var request = new Change(new ChangeId(holder.Self, 2), 1, OperationFormat.Encode(new OpenLease(holder.Self, world.Setup.LeaseTime, "")));
        coordinator.Engine.OnProposal(coordinator.Clock.Now.Time, new Proposal(request, TimeSpan.FromSeconds(10), TakeOver: true, Position.None));
        coordinator.Use(static (_, _) => { }); // sends the engine's output
        world.Run(TimeSpan.FromSeconds(10));

        Assert.Equal(LockUpdateKind.Granted, Assert.Single(holder.Updates).News.Kind);
    });

    private static IEnumerable<(int One, int Other)> Links() =>
        from one in Enumerable.Range(0, NodeCount) from other in Enumerable.Range(0, NodeCount) where one != other select (one, other);

    /// <summary>Each node holds a lock of its own, and keeps writing.</summary>
    private static CoordinationWorld CreateWithCut((int One, int Other) link, int leaseSeconds, double writePauseSeconds = 0.2)
    {
        var seed = (ulong)((link.One * NodeCount) + link.Other);
        var world = new CoordinationWorld(
            new CoordinationSetup { Seed = seed, Nodes = NodeCount, Users = 0, LeaseTime = TimeSpan.FromSeconds(leaseSeconds), IsDurable = true });
        world.Start();
        Assert.True(world.Run(TimeSpan.FromMinutes(1), () => world.Nodes.TrueForAll(static node => !node.Engine.HistoryId.IsNone)));
        world.Nodes.ForEach(static node => Request(node, $"{node.Index}"));
        Assert.True(world.Run(TimeSpan.FromSeconds(10), () => world.Nodes.TrueForAll(static node => node.Updates.Count > 0)));
        world.Nodes.ForEach(KeepWriting);
        world.Run(world.Between(1, 3));
        world.CutLink(link.One, link.Other);
        return world;

        void KeepWriting(CoordinationNode node)
        {
            if (node.IsUp)
            {
                node.Write(new WriteStore([], []), TimeSpan.FromSeconds(10), static _ => { });
                world.After(world.Between(0.5 * writePauseSeconds, 1.5 * writePauseSeconds), () => KeepWriting(node));
            }
        }
    }

    private static void Request(CoordinationNode node, string name) =>
        node.Use((agent, now) => agent.Request(now, name, LockSharing.Exclusive, waits: true, Instant.Never));
}
