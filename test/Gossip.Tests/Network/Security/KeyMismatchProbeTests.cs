using System.Net.Sockets;
using System.Text;
using Gossip.Security;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Gossip.Tests.Wire;
using Gossip.Transport;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Security;

/// <summary>Only a sender with the key learns a cluster's names, and no sender receives more bytes than it has sent.</summary>
[Real]
public sealed class KeyMismatchProbeTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(SealBench.Key, false, true)]
    [InlineData(SealBench.Key, true, false)] // the right key id, which is no secret
    [InlineData(SealBench.OtherKey, false, false)]
    public async Task Question_is_answered_only_with_proof_of_the_key(string key, bool isDamaged, bool isAnswered)
    {
        await using var cluster = new LocalCluster();
        var host = await cluster.AddAloneAsync(static options => options.EncryptionKeys.Add(SealBench.Key));
        byte[] plain = [.. new byte[PacketHeader.Size], 1, .. new ClusterNames("another", "").Encode()];
        var header = new PacketHeader(PacketHeader.CurrentVersion, PacketKind.Control, 0, KeyMismatchProbe.ClusterHash, GoldenPackets.A);
        header.Write(plain);
        var question = new byte[plain.Length + SealFormat.Overhead];
        using var sealer = new PacketSealer(new SealScope("", ""), SealPath.Stream, bootNumber: 1);
        sealer.Seal(RingKey.Parse(key), plain, question);
        question[^1] ^= (byte)(isDamaged ? 1 : 0);

        var reply = await ExchangeAsync(host, question);

        Assert.Equal(isAnswered ? question.Length : PacketHeader.Size, reply.Length);
        Assert.True(PacketHeader.TryRead(reply, out var replied));
        Assert.Equal(!isAnswered, replied == header with { Kind = PacketKind.Refusal });
        Assert.DoesNotContain(cluster.Name, Encoding.Latin1.GetString(reply), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Plaintext_request_without_names_gets_no_names()
    {
        await using var cluster = new LocalCluster();
        var request = GoldenPackets.JoinRequest();

        var reply = await ExchangeAsync(await cluster.AddAloneAsync(), request);

        Assert.InRange(reply.Length, PacketHeader.Size + 1, request.Length);
        Assert.DoesNotContain(cluster.Name, Encoding.Latin1.GetString(reply), StringComparison.Ordinal);
    }

    [Fact]
    public void Names_from_another_node_are_cleaned() => Assert.Equal(
        "its ClusterName is 'a ?[2J', and this node's is 'b'",
        new ClusterNames("b", "").DescribeDifference(ClusterNames.Read(new ClusterNames("a\n\e[2J", "").Encode())!));

    private static async Task<byte[]> ExchangeAsync(GossipNode host, byte[] packet)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(host.View.Local.Address, Token);
        var (frame, length) = (new byte[FrameFormat.LengthSize + packet.Length], new byte[FrameFormat.LengthSize]);
        FrameFormat.Write(frame, new(packet));
        await client.GetStream().WriteAsync(frame, Token);
        await client.GetStream().ReadExactlyAsync(length, Token).AsTask().InTime();
        var reply = new byte[FrameFormat.ReadLength(length)];
        await client.GetStream().ReadExactlyAsync(reply, Token).AsTask().InTime();
        return reply;
    }
}
