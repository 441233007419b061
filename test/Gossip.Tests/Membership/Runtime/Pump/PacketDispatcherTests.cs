using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Tests.Swim;
using Gossip.Transport;
using Gossip.Wire;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Gossip.Tests.Node;

public sealed class PacketDispatcherTests : IAsyncDisposable
{
    private readonly Service[] _services = [new(PacketKind.Data), new(PacketKind.Paxos), new(PacketKind.Paxos), new(PacketKind.Stream), new(null)];
    private readonly Pump _pump; // never started, so what it gets stays in its queue
    private readonly PacketDispatcher _switch;

    public PacketDispatcherTests()
    {
        var (transport, options) = (new KeptTransport(), TestNodes.Options('a'));
        var identity = new NodeIdentity(options.Self.Id, options.Endpoint, TestNodes.Cluster, DateTimeOffset.UtcNow);
        var report = new RuntimeReport(new PendingJoins(), identity, options.MaxMembers, TimeProvider.System, NullLogger.Instance);
        _pump = new Pump(transport, options, TimeProvider.System);
        _switch = new PacketDispatcher(_pump, transport, identity, new ObservableValue<ClusterView>(ClusterView.Empty), report, _services);
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>The packets that each service got, and then those that the pump got.</summary>
    private string Received => string.Concat(_services.Select(static service => service.Count)) + _pump.QueueLength;

    [Theory]
    [InlineData((byte)PacketKind.Data, "100000")]
    [InlineData((byte)PacketKind.Paxos, "011000")]
    [InlineData((byte)PacketKind.Stream, "000100")]
    [InlineData((byte)PacketKind.Control, "000001")]
    public async Task Frame_goes_only_to_those_that_take_its_kind(byte kind, string received)
    {
        await _switch.OnFrameAsync(new KeptConnection(1), Packet((PacketKind)kind), Token);
        Assert.Equal(received, Received);
    }

    [Fact]
    public void Votes_and_streams_are_not_taken_from_datagrams()
    {
        foreach (var kind in new[] { PacketKind.Data, PacketKind.Paxos, PacketKind.Stream })
        {
            _switch.OnDatagram(TestNodes.Endpoint('b'), Packet(kind));
        }

        Assert.Equal("100000", Received);
    }

    [Fact]
    public async Task Packet_of_another_cluster_reaches_no_service()
    {
        await _switch.OnFrameAsync(new KeptConnection(1), Packet(PacketKind.Data, TestNodes.Cluster + 1), Token);
        Assert.Equal("000000", Received);
    }

    [Theory]
    [InlineData((byte)PacketKind.Data, "100000")]
    [InlineData((byte)PacketKind.Paxos, "011001")]
    [InlineData((byte)PacketKind.Stream, "000100")]
    public void Only_a_lost_frame_of_the_library_counts_against_a_member(byte kind, string told)
    {
        _switch.OnFrameUndeliverable(TestNodes.Endpoint('b'), Packet((PacketKind)kind), new IOException());
        Assert.Equal(told, Received);
    }

    public ValueTask DisposeAsync() => _pump.DisposeAsync();

    private static byte[] Packet(PacketKind kind, ulong? cluster = null)
    {
        var packet = new byte[PacketHeader.Size];
        new PacketHeader(PacketHeader.CurrentVersion, kind, 0, cluster ?? TestNodes.Cluster, TestNodes.Instance('b')).Write(packet);
        return packet;
    }

    private sealed class Service(PacketKind? kind) : INodeService
    {
        public int Count { get; private set; }

        public PacketKind? Packets => kind;

        public void OnViewChanged(ClusterView view) => Assert.Fail("The switch has no part in views.");

        public void OnPacket(in PacketHeader header, ReadOnlySpan<byte> packet, ITransportConnection? connection) => Count++;

        public void OnUndeliverable(NodeEndpoint to, ReadOnlySpan<byte> packet) => Count++;
    }
}
