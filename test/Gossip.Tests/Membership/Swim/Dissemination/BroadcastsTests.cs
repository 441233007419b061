using Gossip.Swim;
using Gossip.Tests.Wire;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Swim.Dissemination;

public sealed class BroadcastsTests
{
    private const int Queue = 4;
    private const int Relayed = 100;

    /// <summary>How often fresh rumours may start a round.</summary>
    private const int RoundsPerInterval = 16;
    private const int OriginField = 1;
    private const int GenerationField = 2;
    private const int SequenceField = 3;
    private const int PayloadField = 4;

    [Fact]
    public void Relayed_broadcasts_do_not_evict_own_ones()
    {
        var a = new EngineHarness(TestNodes.Options('a') with { MaxUserRumours = Queue });
        a.Do((engine, now) => engine.Start(now, joining: false));
        a.Hear('b', TestNodes.Says('b', MemberState.Alive));
        for (var i = 0; i < Queue; i++)
        {
            a.Do((engine, now) => Assert.Equal(BroadcastOutcome.Accepted, engine.TryBroadcast(now, "own"u8)));
        }

        for (ulong i = 1; i <= Relayed; i++)
        {
            var sequence = i;
            a.Receive('b', (ref WireWriter writer) => WriteBroadcast(ref writer, 'b', sequence));
        }

        Assert.Equal(Relayed, a.Events.Count(item => item.Kind == EngineEventKind.BroadcastReceived)); // accepted here anyway
        Assert.Equal(0, a.Engine.UserRumours.Evicted);
        Assert.All(Enumerable.Range(1, Queue), i => Assert.True(
            a.Engine.UserRumours.TryGet(new RumourKey(RumourKind.Broadcast, MemberTable.LocalSlot, TestNodes.Id('a'), (ulong)i), out _)));
    }

    [Fact]
    public void Broadcast_of_any_size_near_the_datagram_limit_is_sent_or_offered()
    {
        for (var excess = 0; excess <= 80; excess++)
        {
            var a = EngineHarness.Started('a', "bc");
            var payload = new byte[a.Engine.MaxBroadcastPayload + excess];
            a.Do((engine, now) => Assert.Equal(BroadcastOutcome.Accepted, engine.TryBroadcast(now, payload)));
            a.Advance(a.Options.Timing.GossipInterval);

            var kinds = a.Take().SelectMany(static packet => TestPacket.Messages(packet.Bytes)).Select(static message => message.Kind);
            Assert.True(kinds.Any(static kind => kind is MessageKind.Broadcast or MessageKind.BroadcastOffer), $"{payload.Length} bytes were not sent");
        }
    }

    [Fact]
    public void Largest_broadcast_is_sent_despite_constant_system_rumours()
    {
        const int rounds = 20;
        var a = EngineHarness.Started('a', "bcdefghij"); // of so many that a rumour is sent more often than a round has packets
        a.Do((engine, now) => Assert.Equal(BroadcastOutcome.Accepted, engine.TryBroadcast(now, new byte[engine.MaxBroadcastPayload])));
        var newcomer = '\u0080';
        for (var round = 0; round < rounds; round++)
        {
            // Two, because no member gets rumours about itself.
            a.Hear('b', TestNodes.Says(newcomer++, MemberState.Alive));
            a.Hear('b', TestNodes.Says(newcomer++, MemberState.Alive));
            a.Advance(a.Options.Timing.GossipInterval / RoundsPerInterval);
            Assert.NotEqual(0, a.Engine.SystemRumours.Count); // each round ends before the rumours do
        }

        Assert.Contains(a.Take(), packet => TestPacket.Messages(packet.Bytes).Exists(message => message.Kind == MessageKind.Broadcast));
    }

    [Theory]
    [InlineData(0, @"^b \(stream\): broadcast$", @"^c \(stream\): broadcast$")]
    [InlineData(30, "^b: .*broadcastoffer", "^c: .*broadcastoffer")]
    public void Rumour_from_a_node_with_larger_datagrams_is_passed_on(int windowSeconds, params string[] expected)
    {
        const int LargestOfReleasedNodes = 1300;
        var a = new EngineHarness(TestNodes.Options('a') with { BroadcastWindow = TimeSpan.FromSeconds(windowSeconds) });
        a.Do((engine, now) => engine.Start(now, joining: false));
        a.Hear('b', TestNodes.Says('b', MemberState.Alive));
        a.Hear('c', TestNodes.Says('c', MemberState.Alive));
        a.Receive('b', (ref WireWriter writer) => WriteBroadcast(ref writer, 'b', 1, LargestOfReleasedNodes));
        a.Advance(a.Options.Timing.GossipInterval);

        Assert.Equal(LargestOfReleasedNodes, a.Events.Single(item => item.Kind == EngineEventKind.BroadcastReceived).Payload.Length);
        var sent = string.Join('\n', a.Take().Select(PacketText.Describe));
        Assert.All(expected, pattern => Assert.Matches($"(?m){pattern}", sent));
    }

    private static void WriteBroadcast(ref WireWriter writer, char origin, ulong sequence, int size = 7)
    {
        var mark = writer.Begin((int)MessageKind.Broadcast);
        writer.Id(OriginField, TestNodes.Id(origin));
        writer.Number(GenerationField, 1);
        writer.Number(SequenceField, sequence);
        writer.Bytes(PayloadField, new byte[size]);
        writer.End(mark);
    }
}
