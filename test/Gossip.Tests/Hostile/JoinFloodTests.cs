using System.Net.Sockets;
using Gossip.Primitives;
using Gossip.Swim;
using Gossip.Tests.Node;
using Gossip.Tests.Swim;
using Gossip.Tests.Transport;
using Gossip.Tests.Wire;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Hostile;

/// <summary>Tests thousands of joins at once. The member table stays within its limit and keeps its members.</summary>
[Real]
public sealed class JoinFloodTests : IDisposable
{
    private const int Flood = 5000;
    private const int MaxMembers = 16;
    private const int MaxRumours = 64;
    private const int FirstStranger = 1000;
    private static readonly ulong AnotherCluster = PacketHeader.HashCluster("another", "");

    private readonly ClosedPort _absent = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _absent.Dispose();

    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, true)]
    public void Member_table_keeps_its_limit_and_members_in_a_join_flood(bool ofTheCluster, bool presentThemselves)
    {
        var host = new EngineHarness(TestNodes.Options('a') with { MaxMembers = MaxMembers, MaxSystemRumours = MaxRumours });
        host.Do((engine, now) => engine.Start(now, joining: false));
        host.Hear('b', TestNodes.Says('b', MemberState.Alive));
        host.Take();
        var cluster = ofTheCluster ? TestNodes.Cluster : AnotherCluster;
        for (var i = 0; i < Flood; i++)
        {
            host.Receive(new PacketSource(default, i + 1), Request(i, cluster));
            var answer = Assert.Single(host.Take(), packet => packet.Path == TransmitPath.Connection);
            Assert.True(answer.Bytes.Length <= host.Options.MaxDatagramSize);
            if (presentThemselves)
            {
                host.Receive(new PacketSource(default, i + 1), Presentation(i, cluster));
            }
        }

        Assert.Equal(ofTheCluster && presentThemselves ? MaxMembers : 2, host.Engine.Table.Count);
        Assert.True(host.Engine.Table.SlotCount <= MaxMembers);
        Assert.True(host.Engine.SystemRumours.Count <= MaxRumours);
        Assert.Equal(MemberState.Alive, host.Member('b').State);
    }

    [Fact]
    public async Task Members_stay_alive_while_a_peer_floods_a_node_with_joins()
    {
        await using var cluster = new LocalCluster();
        var a = await cluster.AddAsync(static options => options.MaxMembers = MaxMembers);
        var b = await cluster.AddAsync();
        await cluster.FormedAsync();
        using var stranger = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await stranger.ConnectAsync(a.View.Local.Address, Cancellation);
        var answers = ReadAllAsync(stranger);
        var hash = a.Runtime.Identity.ClusterHash;

        // A connection belongs to its first sender, and is closed when that member is dead. So this sender never becomes a member.
        await stranger.SendAsync(FrameDecoderTests.Frame(Request(-1, hash)), Cancellation);
        Task? served = null;
        for (var i = 0; i < Flood || !served!.IsCompleted; i++)
        {
            served = i == Flood / 2 ? ServeAsync() : served;
            byte[] both = [.. FrameDecoderTests.Frame(Request(i, hash)), .. FrameDecoderTests.Frame(Presentation(i, hash))];
            await stranger.SendAsync(both, Cancellation).AsTask().InTime();
        }

        await served;
        stranger.Shutdown(SocketShutdown.Send);
        Assert.True(await answers.InTime() > 0);
        Assert.InRange(a.View.Members.Length, 2, MaxMembers);
        Assert.Equal(MemberState.Alive, b.View.Find(a.Id)!.State);
        Assert.Equal(GossipNodeState.Running, a.State);

        // The flood lasts until both members have heard from each other.
        async Task ServeAsync()
        {
            await Task.WhenAll(a.AddTagAsync("well", Cancellation), b.AddTagAsync("well", Cancellation));
            await Awaiting.UntilAsync(() => IsWell(a, b) && IsWell(b, a));
        }

        static bool IsWell(GossipNode node, GossipNode other) => node.View.Find(other.Id) is { State: MemberState.Alive } member && member.HasTag("well");
    }

    private static async Task<long> ReadAllAsync(Socket socket)
    {
        var buffer = new byte[64 * 1024];
        long total = 0;
        while (await socket.ReceiveAsync(buffer, Cancellation) is var size and > 0)
        {
            total += size;
        }

        return total;
    }

    private MemberStatement Says(int number) => new()
    {
        Subject = new NodeInstance(new NodeId((UInt128)(FirstStranger + number)), 1),
        State = MemberState.Alive,
        Endpoint = NodeEndpoint.From(_absent.Endpoint),
    };

    private byte[] Request(int number, ulong cluster) => TestPacket.Of(
        Says(number).Subject,
        (ref WireWriter writer) =>
            JoinMessage.Write(ref writer, MessageKind.JoinRequest, (ulong)number + 1, default, 0, ProtocolVersions.Supported, "", Says(number)),
        cluster);

    private byte[] Presentation(int number, ulong cluster) =>
        TestPacket.Of(Says(number).Subject, (ref WireWriter writer) => Says(number).Write(ref writer), cluster);
}
