using Gossip.Primitives;
using Gossip.Swim;
using Gossip.Tests.Performance;
using Xunit;

namespace Gossip.Tests.Swim.Dissemination;

public sealed class RingTests
{
    [Theory]
    [InlineData("m", "", '\0', '\0')]
    [InlineData("m", "a", 'a', 'a')]
    [InlineData("m", "xa", 'a', 'x')]
    [InlineData("m", "znkb", 'k', 'n')]
    [InlineData("z", "cab", 'c', 'a')]
    [InlineData("a", "cdb", 'd', 'b')]
    public void Neighbours_are_next_in_the_order_of_node_ids(string self, string others, char before, char after)
    {
        var context = TestNodes.Context(TestNodes.Options(self[0]));
        foreach (var name in others)
        {
            context.AddAlive(name);
        }

        var (b, a) = MemberRing.Neighbours(context.Table);

        Assert.Equal((before, after), (b is null ? '\0' : TestNodes.Name(b.Id), a is null ? '\0' : TestNodes.Name(a.Id)));
    }

    [Fact]
    public void Dead_member_is_no_neighbour()
    {
        var context = TestNodes.Context(TestNodes.Options('m'));
        context.Table.SetState(context.AddAlive('n'), MemberState.Dead, now: new Instant(1));
        var next = context.AddAlive('o');

        Assert.Equal((next, next), MemberRing.Neighbours(context.Table));
    }

    [Fact]
    [Slow]
    public void Broadcast_reaches_sixty_nodes_before_the_next_gossip_round()
    {
        // By random choice alone, one in seven of them reaches some member only in the next regular round.
        const int Nodes = 60;
        const int Broadcasts = 50;
        var cluster = new LosslessEngines(Nodes, syncInterval: TimeSpan.FromDays(1));
        cluster.Advance(TimeSpan.FromSeconds(5));
        var late = 0;
        for (var i = 1; i <= Broadcasts; i++)
        {
            Assert.Equal(BroadcastOutcome.Accepted, cluster.Broadcast(from: i % Nodes, "hello"u8));
            cluster.Advance(ProtocolTiming.Lan.GossipInterval / 2);
            late += (i * (Nodes - 1)) - cluster.Heard;
            cluster.Advance(TimeSpan.FromSeconds(2));
            Assert.Equal(i * (Nodes - 1), cluster.Heard);
        }

        Assert.Equal(0, late);
    }
}
