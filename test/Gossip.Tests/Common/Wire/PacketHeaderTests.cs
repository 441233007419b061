using Gossip.Tests.Swim;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Wire;

public class PacketHeaderTests
{
    [Fact]
    public void Packet_header_round_trips()
    {
        var header = new PacketHeader(3, PacketKind.Data, 9, 0x1234_5678_9abc_def0, new NodeInstance(GoldenPackets.A.Id, ulong.MaxValue));
        var bytes = new byte[PacketHeader.Size];
        header.Write(bytes);

        Assert.True(PacketHeader.TryRead(bytes, out var read));
        Assert.Equal(header, read);
    }

    [Fact]
    public void Header_that_is_short_or_lacks_magic_or_sender_is_refused()
    {
        var bytes = GoldenPackets.Ping()[..PacketHeader.Size];

        Assert.True(PacketHeader.TryRead(bytes, out _));
        Assert.False(PacketHeader.TryRead(bytes.AsSpan(1), out _));
        Assert.False(PacketHeader.TryRead([(byte)(bytes[0] ^ 1), .. bytes[1..]], out _));
        Assert.False(PacketHeader.TryRead(TestPacket.Of(default, static (ref _) => { }), out _));
    }

    [Fact]
    public void Cluster_hash_separates_cluster_and_service_names()
    {
        Assert.NotEqual(PacketHeader.HashCluster("ab", "c"), PacketHeader.HashCluster("a", "bc"));
        Assert.NotEqual(PacketHeader.HashCluster("a", ""), PacketHeader.HashCluster("b", ""));
        Assert.Equal(PacketHeader.HashCluster("test", ""), TestNodes.Cluster);
    }
}
