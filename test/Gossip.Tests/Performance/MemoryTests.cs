using System.Runtime.CompilerServices;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Swim;
using Gossip.Tests.Swim;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Performance;

[Collection(MeasuredAlone.Name)]
public sealed class MemoryTests
{
    private const int Members = 10_000;
    private const long MostBytes = 8 * 1024 * 1024;

    [Fact]
    public void Ten_thousand_members_take_at_most_eight_megabytes()
    {
        GC.KeepAlive(ViewBuilder.Build(Fill(Members).Table, 1)); // what stays for the next engine, such as pooled buffers, is not theirs

        // The count covers the whole process, in which the runner's threads take and drop memory too.
        var retained = new[] { Measure(), Measure(), Measure() }.Order().ElementAt(1);

        TestContext.Current.TestOutputHelper?.WriteLine($"{retained:N0} bytes");
        Assert.InRange(retained, 0, MostBytes);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static long Measure()
    {
        var before = GC.GetTotalMemory(forceFullCollection: true);
        var engine = Fill(Members);
        var view = ViewBuilder.Build(engine.Table, 1);
        var retained = GC.GetTotalMemory(forceFullCollection: true) - before;
        Assert.Equal(Members + 1, view.Members.Length);
        GC.KeepAlive(engine);
        return retained;
    }

    private static GossipEngine Fill(int members)
    {
        var outbox = new Outbox();
        var engine = new GossipEngine(TestNodes.Options('a') with { MaxMembers = members + 1 }, outbox);
        var now = new Moment(new Instant(1), 1);
        engine.Start(now, joining: false);
        var packet = new byte[1024];
        for (var i = 1; i <= members; i++)
        {
            var endpoint = NodeEndpoint.FromIpv4((uint)i, TestNodes.Port);
            var instance = new NodeInstance(new NodeId((UInt128)i << 64 | (UInt128)i), 1);
            new PacketHeader(PacketHeader.CurrentVersion, PacketKind.Control, 0, TestNodes.Cluster, instance).Write(packet);
            var writer = new WireWriter(packet);
            writer.Skip(PacketHeader.Size);
            new MemberStatement { Subject = instance, State = MemberState.Alive, Endpoint = endpoint }.Write(ref writer);
            engine.OnPacket(now, new PacketSource(endpoint, 0), writer.Written);
            outbox.Clear();
        }

        return engine;
    }
}
