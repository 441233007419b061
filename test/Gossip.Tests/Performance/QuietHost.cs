using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Tests.Swim;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Tests.Performance;

/// <summary>A node that is nothing but its messaging, with one peer, and a network that swallows everything and allocates nothing.</summary>
internal sealed class QuietHost : StubContext, ITransport, IClientLinks
{
    public static readonly NodeInstance Peer = TestNodes.Instance('p');

    public QuietHost(MessagingOptions? options = null)
    {
        (Self, ClusterHash, MaxDatagramSize) = (TestNodes.Instance('a'), TestNodes.Cluster, 1400);
        Views.Publish(new ClusterView(1, Describe('a'), [Describe('a'), Describe('p')]));
        var messaging = new MessagingService(this, new(this), Types, options ?? new MessagingOptions(), stopTimeout: TimeSpan.Zero);
        Messages = new GossipMessaging(this, messaging, hostLink: null!); // it has no silo
        Messages.Service.OnViewChanged(View);
    }

    public MessageTypeRegistry Types { get; } = new();

    public GossipMessaging Messages { get; }

    public int Datagrams { get; private set; }

    public NodeEndpoint LocalEndpoint => TestNodes.Endpoint('a');

    public bool StreamOnly => false;

    /// <summary>A message of the peer arrives as a datagram.</summary>
    public void Receive(Span<byte> packet, ulong sequence, ReadOnlySpan<byte> body)
    {
        var header = new PacketHeader(PacketHeader.CurrentVersion, PacketKind.Data, 0, ClusterHash, Peer);
        var size = DataPacket.WriteEnvelope(packet, header, new DeliveryAddress(Self, sequence), body);
        Messages.Service.OnPacket(header, packet[..size], connection: null);
    }

    public bool TrySendDatagram(in NodeEndpoint to, ReadOnlySpan<byte> packet)
    {
        Datagrams++;
        return true;
    }

    public bool TrySendFrame(in NodeEndpoint to, ReadOnlySpan<byte> packet) => true;

    public ValueTask SendFrameAsync(NodeEndpoint to, ReadOnlyMemory<byte> packet, CancellationToken cancellationToken) => default;

    /// <summary>There are no clients here.</summary>
    public NodeInstance? Find(NodeId id) => null;

    public bool TrySend(NodeInstance to, ReadOnlySpan<byte> packet) => false;

    public void Start(ITransportSink sink)
    {
    }

    public void BindConnection(ITransportConnection connection, in NodeEndpoint peer)
    {
    }

    public void Disconnect(in NodeEndpoint peer, Func<ITransportConnection, bool> keep, Exception reason)
    {
    }

    public ValueTask DisposeAsync() => default;

    private static ClusterMember Describe(char name) => new()
    {
        Instance = TestNodes.Instance(name),
        Address = TestNodes.Endpoint(name).ToIPEndPoint(),
        State = MemberState.Alive,
        Incarnation = 0,
        IsLocal = name == 'a',
    };
}
