using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Swim;
using Gossip.Tests.Wire;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Swim.Membership;

/// <summary>Node a in virtual time, while the machine of member b refuses connections.</summary>
public sealed class FirewallTests
{
    private const int Many = 100, Sample = 32;
    private const ulong Question = 77;

    /// <summary>No schedule interferes: all probes are asked for.</summary>
    private static readonly ProtocolTiming Timing = ProtocolTiming.Lan with { ProbeInterval = TimeSpan.FromDays(1) };

    [Theory]
    [InlineData('b', MemberState.Alive)]
    [InlineData('c', MemberState.Suspect)]
    public void Any_packet_of_the_target_answers_a_refused_probe(char sender, MemberState expected)
    {
        var a = Start(2);
        Refuse(a, 'b');
        Speak(a, sender);
        a.Advance(Timing.RefusalTimeout);

        Assert.Equal(expected, a.Member('b').State);
    }

    [Fact]
    public void Refused_probe_is_answered_by_a_member_that_is_no_helper()
    {
        var (a, requests) = Sampled().First();
        Assert.Equal(Many - 1, requests.Count(static request => request.Probe.Endpoint.IsNone));

        var (packet, probe) = requests.GroupBy(static request => request.Packet.To).First(static group => !group.Skip(1).Any()).Single();
        a.Answer(TestNodes.Name(packet.To), MessageKind.Ack, probe.Sequence);
        a.Advance(Timing.RefusalTimeout);

        Assert.Equal(MemberState.Alive, a.Member('b').State);
    }

    [Fact]
    [Slow]
    public void Roll_calls_of_a_large_cluster_rest_after_a_crash()
    {
        foreach (var (a, _) in Sampled())
        {
            a.Advance(Timing.RefusalTimeout);
            Assert.Equal(Sample, Refuse(a, 'c').Count(static request => request.Probe.Endpoint.IsNone));
        }
    }

    [Fact]
    [Slow]
    public void Only_a_sample_asks_all_members_after_a_closed_connection() => Assert.InRange(Sampled().Count(), 16, 48);

    [Fact]
    public void Scheduled_probe_always_asks_all_members()
    {
        for (var seed = 1; seed <= 10; seed++)
        {
            var a = Start(Many, seed, ProtocolTiming.Lan);
            List<(SentPacket Packet, ProbeMessage Probe)> requests = [];
            for (var i = 0; i < 10 && requests.Count == 0; i++)
            {
                a.Advance(Timing.ProbeTimeout);
                requests = Take(a, MessageKind.PingRequest);
            }

            a.Do((engine, now) => engine.OnUndeliverable(now, requests[0].Probe.Endpoint, refused: true));
            Assert.Equal(Many - 1, Take(a, MessageKind.PingRequest).Count(static request => request.Probe.Endpoint.IsNone));
        }
    }

    [Theory]
    [InlineData(0, "cd")]
    [InlineData(1, "")]
    public void Questions_share_their_pings_and_any_timely_packet_answers(int seconds, string answered)
    {
        var a = Start(3);
        var request = new ProbeMessage { Sequence = Question, Target = TestNodes.Instance('b') };
        a.Receive('c', (ref WireWriter writer) => request.Write(ref writer, MessageKind.PingRequest));
        a.Receive('d', (ref WireWriter writer) => request.Write(ref writer, MessageKind.PingRequest));
        Assert.Equal([TransmitPath.Datagram, TransmitPath.Stream], Take(a, MessageKind.Ping).Select(static ping => ping.Packet.Path));

        a.Advance(TimeSpan.FromSeconds(seconds));
        Speak(a, 'b');

        var acks = Take(a, MessageKind.Ack).Where(static ack => ack.Probe.Sequence == Question);
        Assert.Equal(answered, string.Concat(acks.Select(static ack => TestNodes.Name(ack.Packet.To)).Order()));
    }

    [Fact]
    public void Helper_pings_on_the_connection_that_the_target_uses()
    {
        var a = Start(2);
        var frame = TestPacket.Of(TestNodes.Instance('b'), static (ref WireWriter writer) => TestNodes.Says('b', MemberState.Alive).Write(ref writer));
        a.Receive(new PacketSource(default, 1), frame);
        var request = new ProbeMessage { Sequence = Question, Target = TestNodes.Instance('b'), Endpoint = TestNodes.Endpoint('b') };
        a.Receive('c', (ref WireWriter writer) => request.Write(ref writer, MessageKind.PingRequest));

        a.Answer('b', MessageKind.Ack, Take(a, MessageKind.Ping).Single(static ping => ping.Packet.Path == TransmitPath.Connection).Probe.Sequence);

        Assert.Equal(Question, Assert.Single(Take(a, MessageKind.Ack)).Probe.Sequence);
    }

    [Fact]
    public void Late_packets_of_an_ended_process_cost_one_more_probe()
    {
        var a = Start(2);
        Refuse(a, 'b');
        Speak(a, 'b');
        Speak(a, 'b');
        RefuseRunningProbe(a, 'b');
        a.Advance(Timing.RefusalTimeout);

        Assert.Equal(MemberState.Suspect, a.Member('b').State);
        Assert.False(LivenessEvidence.Exist(Timing, a.Engine.Table, a.Member('b'), isConnected: false, a.Now.Time));
    }

    [Fact]
    public void Second_answer_despite_a_refusal_is_a_sign_of_life_for_a_while()
    {
        var a = Start(2);
        Refuse(a, 'b');
        Speak(a, 'b');
        RefuseRunningProbe(a, 'b');
        Assert.False(HasSignAfter(0));

        Speak(a, 'b');
        Assert.Empty(RefuseRunningProbe(a, 'b')); // no third probe follows
        Assert.True(HasSignAfter(6));
        Assert.False(HasSignAfter(20));

        a.Hear('c', TestNodes.Says('b', MemberState.Alive, generation: 2));
        Assert.False(HasSignAfter(0));

        bool HasSignAfter(int probes) =>
            LivenessEvidence.Exist(Timing, a.Engine.Table, a.Member('b'), isConnected: false, a.Now.Time + (Timing.ProbeInterval * probes));
    }

    [Theory]
    [InlineData(true, null, true)]
    [InlineData(false, 0L, true)]
    [InlineData(false, null, false)]
    public void Dead_member_keeps_its_signs_of_life(bool diedConnected, long? answeredAt, bool expected)
    {
        var a = Start(2);
        Refuse(a, 'b');
        a.Advance(Timing.RefusalTimeout);
        a.Hear('c', TestNodes.Says('b', MemberState.Dead));
        a.Member('b').Signs = new LivenessEvidence(answeredAt is { } ticks ? new Instant(ticks) : null, diedConnected);

        Assert.Equal(MemberState.Dead, a.Member('b').State);
        Assert.Equal(expected, LivenessEvidence.Exist(Timing, a.Engine.Table, a.Member('b'), isConnected: false, Instant.Zero + (Timing.ProbeInterval * 100)));
    }

    [Fact]
    public void Hanging_probe_asks_further_members_for_an_ack()
    {
        var a = Start(Many);
        a.Do(static (engine, now) => engine.OnClosed(now, TestNodes.Endpoint('b')));
        a.Advance(Timing.ProbeTimeout);
        var helper = Take(a, MessageKind.PingRequest)[0];

        a.Answer(TestNodes.Name(helper.Packet.To), MessageKind.Nack, helper.Probe.Sequence);
        var further = Take(a, MessageKind.PingRequest);
        Assert.Equal(Sample, further.Count(static request => !request.Probe.Endpoint.IsNone));
        a.Answer(TestNodes.Name(further[^1].Packet.To), MessageKind.Ack, helper.Probe.Sequence);
        a.Advance(Timing.IndirectTimeout);

        Assert.Equal(MemberState.Alive, a.Member('b').State);
    }

    [Theory]
    [InlineData(true, false, false, MemberVerdict.Refusing)]
    [InlineData(false, false, false, MemberVerdict.Silent)] // a timeout proves nothing
    [InlineData(true, true, false, MemberVerdict.Silent)]
    [InlineData(false, false, true, MemberVerdict.Unlisted)]
    [InlineData(true, false, true, MemberVerdict.Ended)]
    public void Verdict_of_a_dead_member_follows_the_evidence(bool isRefused, bool isConnected, bool isUnlisted, MemberVerdict expected)
    {
        var a = Start(2);
        a.Do((engine, now) => engine.OnUndeliverable(now, TestNodes.Endpoint('b'), isRefused, _ => isConnected));
        a.Engine.Verdicts.OnList(new HashSet<NodeInstance>(isUnlisted ? [TestNodes.Instance('b')] : []));
        Assert.Equal(MemberVerdict.Running, VerdictOfB(a));

        a.Hear('c', TestNodes.Says('b', MemberState.Dead));

        Assert.Equal(expected, VerdictOfB(a));
    }

    [Fact]
    public void Refusal_after_a_pause_counts_once_the_port_was_open_and_until_a_packet()
    {
        var a = Start(2);
        a.Hear('c', TestNodes.Says('b', MemberState.Dead));
        a.Member('b').Signs = new LivenessEvidence(null, DiedConnected: true);
        RefuseRunningProbe(a, 'b');
        Assert.Equal(MemberVerdict.Silent, VerdictOfB(a));

        a.Engine.Verdicts.OnPortWasOpen(TestNodes.Endpoint('b'));
        RefuseRunningProbe(a, 'b');
        Assert.Equal(MemberVerdict.Refusing, VerdictOfB(a));

        Speak(a, 'b');
        Assert.Equal(MemberVerdict.Silent, VerdictOfB(a));
    }

    private static MemberVerdict VerdictOfB(EngineHarness a) => ViewBuilder.Snapshot(a.Member('b')).Verdict;

    /// <summary>Has b refuse many nodes of a large cluster. Returns those that ask all members.</summary>
    private static IEnumerable<(EngineHarness Node, List<(SentPacket Packet, ProbeMessage Probe)> Requests)> Sampled() =>
        Enumerable.Range(1, Many).Select(static seed => Start(Many, seed)).Select(static a => (Node: a, Requests: Refuse(a, 'b')))
            .Where(static run => run.Requests.Count(static request => request.Probe.Endpoint.IsNone) > Sample);

    private static EngineHarness Start(int others, int seed = 1, ProtocolTiming? timing = null)
    {
        var a = new EngineHarness(TestNodes.Options('a', (ulong)seed) with { Timing = timing ?? Timing });
        a.Do(static (engine, now) => engine.Start(now, joining: false));
        for (var i = 0; i < others; i++)
        {
            Speak(a, (char)('b' + i));
        }

        a.Take();
        return a;
    }

    private static void Speak(EngineHarness a, char member) => a.Hear(member, TestNodes.Says(member, MemberState.Alive));

    /// <summary>Probes a member until its machine refuses the connection. Returns the ping requests.</summary>
    private static List<(SentPacket Packet, ProbeMessage Probe)> Refuse(EngineHarness a, char member)
    {
        a.Do((engine, now) => engine.OnClosed(now, TestNodes.Endpoint(member)));
        return RefuseRunningProbe(a, member);
    }

    private static List<(SentPacket Packet, ProbeMessage Probe)> RefuseRunningProbe(EngineHarness a, char member)
    {
        a.Advance(Timing.ProbeTimeout);
        a.Do((engine, now) => engine.OnUndeliverable(now, TestNodes.Endpoint(member), refused: true));
        return Take(a, MessageKind.PingRequest);
    }

    private static List<(SentPacket Packet, ProbeMessage Probe)> Take(EngineHarness a, MessageKind kind)
    {
        List<(SentPacket Packet, ProbeMessage Probe)> found = [];
        foreach (var packet in a.Take())
        {
            if (TestPacket.Messages(packet.Bytes) is [var (first, body, _), ..] && first == kind && ProbeMessage.TryRead(body, out var probe))
            {
                found.Add((packet, probe));
            }
        }

        return found;
    }
}
