using Gossip.Swim;
using Gossip.Tests.Swim;
using Xunit;

namespace Gossip.Tests.Performance;

/// <summary>A cluster without joins and deaths allocates nothing but the copies of broadcasts.</summary>
public sealed class EngineAllocationTests
{
    private const int Nodes = 8;
    private static readonly TimeSpan WarmUp = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan Measured = TimeSpan.FromMinutes(10);
    private static readonly MemberStatement AboutTheFirst = TestNodes.Says('a', MemberState.Alive);

    [Fact]
    [Slow]
    public void Probes_and_exchanges_of_equal_views_allocate_nothing()
    {
        var cluster = new LosslessEngines(Nodes, ProtocolTiming.Lan.SyncInterval);
        cluster.Advance(WarmUp);
        var packets = cluster.Packets;

        var allocated = Allocations.LeastOf(() => cluster.Advance(Measured));

        Assert.InRange(cluster.Packets - packets, 2 * Nodes * (int)Measured.TotalSeconds, int.MaxValue); // a ping and its ack each second
        Assert.Equal(0, allocated);
    }

    [Fact]
    [Slow]
    public void Rumours_about_members_allocate_nothing()
    {
        // A view exchange at that time would find a difference, and allocate for the answer.
        var cluster = new LosslessEngines(Nodes, syncInterval: TimeSpan.FromDays(1));
        Refute(cluster, 1000); // until every list has its final size
        var heard = cluster.Engines[1].Table.All.Single(member => member.Id == TestNodes.Id('a')).Incarnation;
        var packets = cluster.Packets;

        var allocated = Allocations.LeastOf(() => Refute(cluster, 500));

        Assert.InRange(cluster.Packets - packets, 500 * Nodes, int.MaxValue);
        Assert.InRange(cluster.Engines[1].Table.All.Single(member => member.Id == TestNodes.Id('a')).Incarnation, heard + 400, ulong.MaxValue);
        Assert.Equal(0, allocated);
    }

    [Fact]
    public void Broadcast_is_copied_once_at_each_node()
    {
        const int Size = 1000;
        const int MostAround = 64 + 24 + 56; // what a rumour adds, what an array does, and what keeps it for others
        const int Broadcasts = 50;
        var cluster = new LosslessEngines(Nodes, syncInterval: TimeSpan.FromDays(1));
        Broadcast(cluster, Broadcasts, Size);

        var allocated = Allocations.LeastOf(() => Broadcast(cluster, Broadcasts, Size));

        Assert.InRange(allocated / Broadcasts, Nodes * Size, Nodes * (Size + MostAround));
    }

    /// <summary>Sends broadcasts one after the other, and all nodes receive each.</summary>
    private static void Broadcast(LosslessEngines cluster, int times, int size)
    {
        Span<byte> payload = stackalloc byte[size];
        for (var i = 0; i < times; i++)
        {
            if (cluster.Broadcast(from: 0, payload) != BroadcastOutcome.Accepted)
            {
                Assert.Fail("The broadcast was not taken."); // an assertion of equality would allocate, too
            }

            cluster.Advance(TimeSpan.FromSeconds(3));
        }
    }

    /// <summary>The first node is repeatedly suspected, refutes it, and all nodes pass the refutation on.</summary>
    private static void Refute(LosslessEngines cluster, int times)
    {
        var statement = AboutTheFirst;
        for (var i = 0; i < times; i++)
        {
            statement.Incarnation = cluster.Engines[0].Table.Local.Incarnation + 1;
            cluster.Tell(from: 1, to: 0, statement);
            cluster.Advance(TimeSpan.FromSeconds(3));
        }
    }
}
