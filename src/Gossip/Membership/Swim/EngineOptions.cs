using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>The options of the engine, which are constant while it runs.</summary>
internal sealed record EngineOptions
{
    public required NodeInstance Self { get; init; }

    public required NodeEndpoint Endpoint { get; init; }

    public required ulong ClusterHash { get; init; }

    /// <summary>The names that explain a join refused for its cluster. Null with keys, because the engine then gets no packet of another cluster.</summary>
    public ClusterNames? Names { get; init; }

    public required ProtocolTiming Timing { get; init; }

    /// <summary>The seed for all random choices of the engine.</summary>
    public required ulong RandomSeed { get; init; }

    public MemberTraits Traits { get; init; }

    /// <summary>Whether the node uses the cluster without being a member. See <see cref="ClientViewPoller"/>.</summary>
    public bool IsClient => (Traits & MemberTraits.Client) != MemberTraits.None;

    /// <summary>The protocol versions that the node names at a join. Tests set those of a later release.</summary>
    public ProtocolVersions Versions { get; init; } = ProtocolVersions.Supported;

    public NodeFeatures Features { get; init; }

    public string ApplicationVersion { get; init; } = "";

    /// <summary>Decides whether a new node with the given application version may join.</summary>
    public Predicate<string>? AcceptsApplicationVersion { get; init; }

    /// <summary>Gets whether a frame from a peer is arriving, so that a late answer may be on its way.</summary>
    public Predicate<NodeEndpoint> IsReceivingFrom { get; init; } = static _ => false;

    public int MaxDatagramSize { get; init; } = 1232;

    public int MaxMembers { get; init; } = 16 * 1024;

    public MetadataLimits MetadataLimits { get; init; } = new();

    /// <summary>A pool that lets all engines of a simulation share equal tags and metadata, to save memory. Null outside simulations.</summary>
    public SharedEntries? MetadataPool { get; init; }

    /// <summary>The clock that timestamps changes to tags and metadata. It also advances when timestamps from other nodes arrive.</summary>
    public HybridClock Clock { get; init; } = new();

    public int MaxSystemRumours { get; init; } = 64 * 1024;

    public int MaxUserRumours { get; init; } = 1024;

    public int MaxUserRumourBytes { get; init; } = 1024 * 1024;

    /// <summary>How long broadcasts are kept for members that missed them. If zero, no broadcasts are kept.</summary>
    public TimeSpan BroadcastWindow { get; init; } = BroadcastLimits.DefaultWindow;

    /// <summary>The maximum total size of the kept broadcasts, in bytes. Must be at least <see cref="BroadcastLimits.MinBytes"/>.</summary>
    public int MaxBroadcastBytes { get; init; } = BroadcastLimits.DefaultBytes;

    public IdentityClaim Claim { get; init; } = new();

    /// <summary>Gets the count of openings that a member has announced for a replica, or zero.</summary>
    public Func<NodeId, Guid, ulong> FindOpening { get; init; } = static (_, _) => 0;

    public TableAges TableAges { get; init; } = new();

    public BroadcastCounters BroadcastCounters { get; init; } = new();

    public ProbeCounters ProbeCounters { get; init; } = new();
}
