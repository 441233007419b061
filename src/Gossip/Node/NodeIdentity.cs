using System.Runtime.CompilerServices;
using Gossip.Engine;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Node;

/// <summary>The identity of a running node. Only the generation changes, when the node joins again.</summary>
internal sealed class NodeIdentity
{
    /// <summary>
    /// The largest random step of the generation, about 18 minutes. Generations count microseconds, so two generations in that range are very unlikely
    /// to be equal.
    /// </summary>
    private const ulong MaxLeap = 1UL << 30;

    private StrongBox<NodeInstance> _instance = new();
    private volatile byte _version;

    /// <param name="options">The node's options.</param>
    /// <param name="kept">The identity in the data directory, or null.</param>
    /// <param name="advertised">The address at which other nodes reach this one.</param>
    /// <param name="now">The time.</param>
    /// <param name="random">Draws an identity when the options determine none.</param>
    public NodeIdentity(GossipOptions options, NodeId? kept, NodeEndpoint advertised, DateTimeOffset now, SeededRandom random)
    {
        Instance = new NodeInstance(kept ?? NewId(options, advertised, random), HybridTimestamp.ToMicros(now));
        Endpoint = advertised;
        ClusterHash = PacketHeader.HashCluster(options.ClusterName, options.ServiceId);
        Versions = options.Versions;
        _version = Versions.Max;
    }

    /// <summary>Boxed, because the struct is too large for an atomic write.</summary>
    public NodeInstance Instance
    {
        get => Volatile.Read(ref _instance).Value;
        private set => Volatile.Write(ref _instance, new StrongBox<NodeInstance>(value));
    }

    public NodeEndpoint Endpoint { get; }

    public ulong ClusterHash { get; }

    /// <summary>The protocol versions that the node reads.</summary>
    public ProtocolVersions Versions { get; }

    /// <summary>The protocol version that the node writes. The engine determines it.</summary>
    public byte Version
    {
        get => _version;
        set => _version = value;
    }

    private static NodeId NewId(GossipOptions options, in NodeEndpoint advertised, SeededRandom random) => options switch
    {
        { NodeId: { } given } => NodeId.TryParse(given, null, out var id) ? id : NodeId.Derive(options.ClusterName, given),
        { Client: true } => Draw(random), // clients have no address that could identify them
        { Table.DataDirectory: not null } when MayMove(options) => Draw(random), // the directory may move to another address, and the next node at this address needs another identity
        _ => NodeId.Derive(options.ClusterName, (advertised.HasSocket ? advertised.SocketPart : advertised).ToString()), // a web address may be added or removed beside the socket address
    };

    private static NodeId Draw(SeededRandom random) => new(new UInt128(random.NextUInt64(), random.NextUInt64()));

    /// <summary>Whether nodes are found by name. Their addresses then change, as those of containers do.</summary>
    private static bool MayMove(GossipOptions options) =>
        options.HasSeedProviders || options.Seeds.Any(static seed => GossipAddress.Parse(seed) is { IsService: true } or { Ip: null, Web: null });

    /// <summary>
    /// Starts a new generation above all known ones. It adds a random number, because other nodes may not know the latest generation, and no generation
    /// may be used twice.
    /// </summary>
    public void Renew(DateTimeOffset now, ulong above, SeededRandom random)
    {
        var next = Math.Max(above, Instance.Generation) + 1 + (random.NextUInt64() % MaxLeap);
        Instance = Instance with { Generation = Math.Min(Math.Max(HybridTimestamp.ToMicros(now), next), MemberStatement.MaxGeneration) };
    }
}
