using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Swim;
using Gossip.Tests.Security;
using Gossip.Tests.Swim;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Node;

public sealed class ProbeBypassTests
{
    [Theory]
    [InlineData("tcp only", true)]
    [InlineData("no datagram answered", true)]
    [InlineData("udp worked once", true)]
    [InlineData("udp works", false)]
    public void Probe_may_bypass_only_as_a_frame(string peer, bool expected)
    {
        var context = TestNodes.Context(TestNodes.Options('a'));
        var member = context.AddAlive('b');
        member.Traits = peer is "tcp only" ? MemberTraits.StreamOnly : MemberTraits.None;
        if (peer is not "no datagram answered")
        {
            member.Path.LastAnswer = Instant.Zero;
        }

        var writer = context.Packets.BeginDatagram();
        context.Packets.SendTo(ref writer, member, peer is "udp works" ? TransmitPath.Datagram : TransmitPath.Stream);
        context.Packets.AllowBypass(member);
        Assert.Equal(expected, Assert.Single(context.Outbox.Transmits).MayBypass);
    }

    [Fact]
    public void Question_of_a_roll_call_may_bypass()
    {
        var context = TestNodes.Context(TestNodes.Options('a'));
        var (target, asked) = (context.AddAlive('b'), context.AddAlive('c'));
        (asked.Features, asked.Traits) = (NodeFeatures.All, MemberTraits.StreamOnly);

        new ExtendedProbe(context, [], static _ => { }).Ask(new Probe(target), ExtendedProbeQuery.AnyPacket);
        Assert.True(Assert.Single(context.Outbox.Transmits).MayBypass);
    }

    [Theory]
    [InlineData((byte)PacketKind.Control, true)]
    [InlineData((byte)PacketKind.Bypass, false)]
    public async Task Accepted_bypass_is_no_connection_of_its_sender(byte kind, bool isKnown)
    {
        await using var pump = new Pump(new KeptTransport(), TestNodes.Options('a'), TimeProvider.System);
        var packet = SealBench.Packet(TestNodes.Instance('b'));
        PacketHeader.WriteKind(packet, (PacketKind)kind);
        await pump.OnFrameAsync(new KeptConnection(1), packet, TestContext.Current.CancellationToken);
        Assert.Equal(isKnown, pump.Links.Find(TestNodes.Id('b')).HasValue);
    }
}
