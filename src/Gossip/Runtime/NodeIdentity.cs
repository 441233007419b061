using System.Globalization;
using System.Runtime.CompilerServices;
using Gossip.Engine;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Runtime;

/// <summary>
/// The identity of a running node. Its id is fixed. Its generation, which distinguishes one start of the node from the next, increases when the node rejoins.
/// </summary>
internal sealed class NodeIdentity
{
    /// <summary>
    /// The upper bound of the random amount that is added to a new generation. Generations count microseconds, so this is about 18 minutes. Two generations
    /// picked from that range are very unlikely to be equal.
    /// </summary>
    private const ulong MaxGenerationJitter = 1UL << 30;

    private StrongBox<NodeInstance> _instance = new();
    private volatile byte _version;

    /// <param name="options">The node's options.</param>
    /// <param name="storedId">The identity stored in the data directory, or null.</param>
    /// <param name="advertised">The address at which other nodes reach this one.</param>
    /// <param name="now">The time.</param>
    /// <param name="random">Generates an identity if the options do not determine one.</param>
    public NodeIdentity(GossipOptions options, NodeId? storedId, NodeEndpoint advertised, DateTimeOffset now, SeededRandom random)
    {
        Instance = new NodeInstance(storedId ?? NewId(options, advertised, random), HybridTimestamp.ToMicros(now));
        Name = ChooseName(options, advertised);
        Endpoint = advertised;
        ClusterHash = PacketHeader.HashCluster(options.ClusterName, options.ServiceId);
        Versions = options.Versions;
        _version = Versions.Max;
    }

    /// <summary>The id and the current generation. The field is boxed, because the struct is too large for an atomic write.</summary>
    public NodeInstance Instance
    {
        get => Volatile.Read(ref _instance).Value;
        private set => Volatile.Write(ref _instance, new StrongBox<NodeInstance>(value));
    }

    /// <summary>See <see cref="ClusterMember.Name"/>. Null if the node has no name.</summary>
    public string? Name { get; }

    public NodeEndpoint Endpoint { get; }

    public ulong ClusterHash { get; }

    /// <summary>The protocol versions that the node reads.</summary>
    public ProtocolVersions Versions { get; }

    /// <summary>The protocol version that the node writes. The membership engine sets it.</summary>
    public byte Version
    {
        get => _version;
        set => _version = value;
    }

    private static NodeId NewId(GossipOptions options, in NodeEndpoint advertised, SeededRandom random) => options switch
    {
        { NodeId: { } given } => NodeId.TryParse(given, null, out var id) ? id : NodeId.Derive(options.ClusterName, given),
        { Client: true } => NewRandomId(random), // clients have no address that could identify them

        // Another node may later get this address, and must not get the same id.
        { Table.DataDirectory: not null } when AddressMayChange(options) => NewRandomId(random),

        // Adding or removing a URL must not change the id.
        _ => NodeId.Derive(options.ClusterName, (advertised.HasSocket ? advertised.SocketPart : advertised).ToString()),
    };

    private static string? ChooseName(GossipOptions options, in NodeEndpoint advertised) => options switch
    {
        { NodeId: { } given } when !NodeId.TryParse(given, null, out _) => UntrustedText.Clean(given),

        // A client has no port. A network in memory has no machines, and its runs must be the same on every machine.
        { Client: true } or { Network: not null } => null,
        _ => string.Create(CultureInfo.InvariantCulture, $"{Environment.MachineName}:{(advertised.HasSocket ? advertised.Port : advertised.Web!.Uri.Port)}"),
    };

    private static NodeId NewRandomId(SeededRandom random) => new(new UInt128(random.NextUInt64(), random.NextUInt64()));

    /// <summary>Whether the seeds come from DNS names or providers. This suggests that node addresses change, as they do in containers.</summary>
    private static bool AddressMayChange(GossipOptions options) =>
        options.HasSeedProviders || options.Seeds.Any(static seed => GossipAddress.Parse(seed) is { IsService: true } or { Ip: null, Web: null });

    /// <summary>
    /// Starts a new generation above all known ones. An earlier run may have used a higher generation that no node has reported. A random amount is therefore
    /// added, so that the node is very unlikely to reuse that generation.
    /// </summary>
    public void AdvanceGeneration(DateTimeOffset now, ulong above, SeededRandom random)
    {
        var next = Math.Max(above, Instance.Generation) + 1 + (random.NextUInt64() % MaxGenerationJitter);
        Instance = Instance with { Generation = Math.Min(Math.Max(HybridTimestamp.ToMicros(now), next), MemberStatement.MaxGeneration) };
    }
}
