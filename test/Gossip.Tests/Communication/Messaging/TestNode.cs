using System.Collections.Concurrent;
using System.Collections.Immutable;
using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Swim;
using Gossip.Transport;
using Xunit;

namespace Gossip.Tests.Messaging;

/// <summary>The messaging of a node, without its other parts.</summary>
internal sealed class TestNode : StubContext, ITransport, IClientLinks
{
    private readonly ConcurrentQueue<IThreadPoolWorkItem> _deferred = new();
    private readonly TestNetwork _network;

    public TestNode(MessagingCluster cluster, TestNetwork network, NodeInstance self, NodeEndpoint endpoint, string[] tags, MessagingOptions? options)
        : base(cluster.Meter)
    {
        _network = network;
        Cluster = cluster;
        Self = self;
        LocalEndpoint = endpoint;
        Tags = [.. tags];
        TimeProvider = cluster.Clock;
        Views.Publish(new ClusterView(0, Describe(this), [Describe(this)]));
        if (cluster.HasOrleans)
        {
            Types.AddCodec(new StandInForOrleans());
        }

        var messaging = new MessagingService(this, new(this), Types, options ??= new MessagingOptions(), cluster.StopTimeout);
        Topics = new GossipTopics(this, messaging, options);
        Messages = new GossipMessaging(this, messaging, new MessageHostLink(this, messaging, Topics.Exchange, beforeServing: null));
        Types.Register(200, TestJson.Default.Order);
        Types.Register(201, TestJson.Default.Receipt);
        network.Join(this);
    }

    public MessagingCluster Cluster { get; }

    public MessageTypeRegistry Types { get; } = new();

    public GossipMessaging Messages { get; }

    public GossipTopics Topics { get; }

    public ImmutableSortedSet<string> Tags { get; }

    public new MemberState State { get; set; } = MemberState.Alive;

    public NodeId Id => Self.Id;

    /// <summary>The facts that the node announces. Others see them with the next view.</summary>
    public MetadataMap Facts { get; private set; } = MetadataMap.Empty;

    /// <summary>
    /// Whether work for other threads waits until <see cref="DoDeferred"/>, so that messages share frames. Otherwise it runs at once.
    /// </summary>
    public bool Gathers { get; set; }

    /// <summary>The features that other nodes see.</summary>
    public MetadataMap Metadata { get; set; } = MetadataMap.Empty;

    public override void Defer(IThreadPoolWorkItem work)
    {
        if (Gathers)
        {
            _deferred.Enqueue(work);
        }
        else
        {
            work.Execute();
        }
    }

    /// <summary>Runs the next piece of deferred work. Returns false when there is none.</summary>
    public bool DoDeferred()
    {
        var some = _deferred.TryDequeue(out var work);
        work?.Execute();
        return some;
    }

    /// <summary>The number of frames for which the transport throws an exception.</summary>
    public int Failures { get; set; }

    /// <summary>The error of connections that a frame waits for.</summary>
    public Exception? ConnectionError { get; set; }

    public NodeEndpoint LocalEndpoint { get; }

    public bool StreamOnly { get; set; }

    /// <summary>The largest envelope that is gossiped; 0 for none.</summary>
    public int MaxBroadcast { get; set; }

    /// <summary>How many handlers are meant to hang, so that time goes on without them.</summary>
    public int Hanging { get; set; }

    public int Broadcasted { get; private set; }

    public void See(long version, IEnumerable<TestNode> nodes)
    {
        var members = nodes.Where(node => node == this || !node.IsClient).OrderBy(node => node.Id).Select(node => Describe(node)).ToImmutableArray();
        Views.Publish(new ClusterView(version, Describe(this), members));
        Messages.Service.OnViewChanged(View);
        ((INodeService)Topics).OnViewChanged(View);
    }

    /// <summary>Whether unknown nodes count as clients whose connections accept nothing.</summary>
    public bool HasDeafClients { get; set; }

    public NodeInstance? Find(NodeId id) => HasDeafClients ? new NodeInstance(id, 1) : Client is { } client && client.Id == id ? client : null;

    /// <summary>A client that is connected.</summary>
    public NodeInstance? Client { get; set; }

    /// <summary>Whether the node is a client itself, which no other node has in its view.</summary>
    public bool IsClient { get; set; }

    public override bool SpreadsMetadata => !IsClient;

    public bool TrySend(NodeInstance to, ReadOnlySpan<byte> packet) =>
        to == Client && (Cluster.Nodes.Find(node => node.Self == to) is not { } client || _network.Send(this, client.LocalEndpoint, packet, isFrame: true));

    /// <summary>The peer from which a frame is arriving slowly.</summary>
    public NodeEndpoint SlowSender { get; set; }

    public bool IsReceivingFrom(in NodeEndpoint peer) => peer == SlowSender;

    public void Start(ITransportSink sink)
    {
    }

    public bool TrySendDatagram(in NodeEndpoint to, ReadOnlySpan<byte> packet)
    {
        Assert.True(packet.Length <= MaxDatagramSize);
        _network.Send(this, to, packet, isFrame: false);
        return true;
    }

    public bool TrySendFrame(in NodeEndpoint to, ReadOnlySpan<byte> packet)
    {
        Assert.True(packet.Length <= MessageLimits.MaxFrameSize);
        if (Failures > 0)
        {
            Failures--;
            throw new InvalidOperationException("the transport fails");
        }

        return _network.Send(this, to, packet, isFrame: true);
    }

    public async ValueTask SendFrameAsync(NodeEndpoint to, ReadOnlyMemory<byte> packet, CancellationToken cancellationToken)
    {
        while (!_network.Send(this, to, packet.Span, isFrame: true))
        {
            if (ConnectionError is { } error)
            {
                throw error;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(10), TimeProvider, cancellationToken);
        }
    }

    public void Disconnect(in NodeEndpoint peer, Func<ITransportConnection, bool> keep, Exception reason)
    {
        // The test network has no connections that outlive a node.
    }

    public void BindConnection(ITransportConnection connection, in NodeEndpoint peer)
    {
    }

    public override ValueTask<bool> TryBroadcastAsync(ReadOnlyMemory<byte> envelope, CancellationToken cancellationToken)
    {
        if (envelope.Length > MaxBroadcast)
        {
            return ValueTask.FromResult(false);
        }

        Broadcasted++;
        foreach (var node in Cluster.Nodes)
        {
            node.Messages.Service.OnBroadcast(Self, envelope.Span);
        }

        return ValueTask.FromResult(true);
    }

    public override Task AnnounceAsync(string key, MetadataValue? value, CancellationToken cancellationToken)
    {
        Facts = MetadataMap.Empty.With([MetadataEntry.Create(MetadataKind.System, key, value!.Value, (ulong)TimeProvider.GetTimestamp() + 1)]);
        return Task.CompletedTask;
    }

    public ValueTask DisposeAsync() => default;

    private ClusterMember Describe(TestNode node) => new()
    {
        Instance = node.Self,
        Address = node.LocalEndpoint.ToIPEndPoint(),
        State = node.State,
        Incarnation = 0,
        IsLocal = node == this,
        Tags = node.Tags,
        SystemMetadata = node.Facts,
        Metadata = node.Metadata,
    };
}

internal sealed record Order(int Number, string Item);

internal sealed record Receipt(int Number, int Total);

[System.Text.Json.Serialization.JsonSerializable(typeof(Order))]
[System.Text.Json.Serialization.JsonSerializable(typeof(Receipt))]
internal sealed partial class TestJson : System.Text.Json.Serialization.JsonSerializerContext;
