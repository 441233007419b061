using System.Diagnostics;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>
/// The engine's mutable record of one member. Only the engine uses it. The record also creates statements, the messages that report the member's state to other
/// nodes (<see cref="MemberStatement"/>).
/// </summary>
internal sealed class Member(int slot, NodeInstance instance, MetadataLimits metadataLimits, ViewDigestSums sums)
{
    private EncodedStatement _encoded;
    private MemberDigest _digest;
    private DatagramPath _path = new();
    private Observations? _observations; // allocated on first use, because most members of a large cluster need none

    /// <summary>The member's index in the <see cref="MemberTable"/>. Other structures, such as queued rumours, refer to members by slot.</summary>
    public int Slot { get; } = slot;

    public NodeInstance Instance { get; private set; } = instance;

    public NodeId Id => Instance.Id;

    public ulong Incarnation { get; set => Set(ref field, value); }

    public MemberState State { get; set => Set(ref field, value); } = MemberState.Joining;

    public NodeEndpoint Endpoint { get; set => Set(ref field, value); }

    public MemberTraits Traits { get; set => Set(ref field, value); }

    public NodeFeatures Features { get; set => Set(ref field, value); }

    /// <summary>This node's verdict on the datagrams between it and the member. For the local node, it is the verdict that new members start with.</summary>
    public UdpReachability Datagrams { get; set => Set(ref field, value); }

    public ref DatagramPath Path => ref _path;

    /// <summary>The connection of the member's latest frame, and its time.</summary>
    public (long ConnectionId, Instant At)? LastFrame { get => _observations?.LastFrame; set => (_observations ??= new()).LastFrame = value; }

    /// <summary>The tags and metadata of the member.</summary>
    public MetadataSet Metadata { get; private set; } = new(metadataLimits);

    /// <summary>The current suspicion while the member is <see cref="MemberState.Suspect"/>, otherwise null.</summary>
    public Suspicion? Suspicion { get; set; }

    /// <summary>The time of the last change of <see cref="State"/>.</summary>
    public Instant StateSince { get; set; }

    /// <summary>The node that declared the member dead, if known.</summary>
    public NodeId Accuser
    {
        get => _observations?.Accuser ?? default;
        set
        {
            if (!value.IsNone)
            {
                _observations ??= new();
            }

            _observations?.Accuser = value;
            MarkChanged();
        }
    }

    /// <summary>The evidence that explains the member's state, or null if none has been recorded.</summary>
    public EvidenceLog? Evidence { get => _observations?.Evidence; set => (_observations ??= new()).Evidence = value; }

    public LivenessEvidence Signs { get => _observations?.Signs ?? default; set => (_observations ??= new()).Signs = value; }

    /// <summary>Whether its host has refused a connection since this node last heard of it. See <see cref="MemberVerdictTracker"/>.</summary>
    public bool Refuses { get => _observations?.Refuses == true; set => (_observations ??= new()).Refuses = value; }

    /// <summary>Whether the platform has taken it off its list. See <see cref="MemberVerdictTracker"/>.</summary>
    public bool IsUnlisted { get => _observations?.IsUnlisted == true; set => (_observations ??= new()).IsUnlisted = value; }

    /// <summary>When its host closed this node's liveness connection, unless it has been heard since. See <see cref="MemberVerdictTracker"/>.</summary>
    public Instant? LivenessConnectionClosedAt
    {
        get => _observations?.LivenessConnectionClosedAt;
        set => (_observations ??= new()).LivenessConnectionClosedAt = value;
    }

    /// <summary>Whether that liveness connection is known to have passed no proxy.</summary>
    public bool WasLivenessConnectionDirect
    {
        get => _observations?.WasLivenessConnectionDirect == true;
        set => (_observations ??= new()).WasLivenessConnectionDirect = value;
    }

    /// <inheritdoc cref="ClusterMember.SilentSince"/>
    public DateTimeOffset? SilentSince
    {
        get => _observations?.SilentSince;
        set
        {
            if (value is not null)
            {
                _observations ??= new();
            }

            _observations?.SilentSince = value;
        }
    }

    /// <inheritdoc cref="ClusterMember.IsSuspectedByContact"/>
    public bool IsSuspectedByContact
    {
        get => _observations?.IsSuspectedByContact == true;
        set
        {
            (_observations ??= new()).IsSuspectedByContact = value;
            MarkChanged();
        }
    }

    /// <summary>Whether the <see cref="ProbeSchedule"/> holds the member.</summary>
    public bool Scheduled { get; set; }

    /// <summary>If the member is dead, the time of the next attempt to contact it.</summary>
    public Instant NextContact { get; set; }

    /// <summary>
    /// Whether this node knows that <see cref="Metadata"/> has a newer version, and is waiting for the rumour before it requests the changes.
    /// </summary>
    public bool IsAwaitingMetadata { get; set; }

    /// <summary>The version of the metadata entries that the first statement about this generation reported. It is 0 if the member had none.</summary>
    public ulong AnnouncedMetadataVersion { get; set; }

    /// <summary>The time at which the outstanding request for the member's metadata entries times out.</summary>
    public Instant MetadataRequestDeadline { get; set; }

    /// <summary>The snapshot for views, cached until the member changes.</summary>
    public ClusterMember? Snapshot { get; set; }

    /// <summary>This node's encoded statement about the member, cached from its first use until the member changes.</summary>
    public ref readonly EncodedStatement Encoded => ref _encoded;

    /// <summary>The state that <see cref="ViewDigestSums"/> keeps for the member.</summary>
    public ref MemberDigest Digest => ref _digest;

    /// <summary>Whether the member is alive, suspected or leaving. Such a member is probed, and receives rumours and messages.</summary>
    public bool IsPresent => State is MemberState.Alive or MemberState.Suspect or MemberState.Leaving;

    public bool IsGone => State is MemberState.Dead or MemberState.Left;

    /// <summary>
    /// Whether this is the local node, running as a client (a node that uses the cluster without being a member). Other nodes never appear as clients,
    /// because statements about clients are not spread.
    /// </summary>
    public bool IsClient => (Traits & MemberTraits.Client) != MemberTraits.None;

    /// <summary>Whether packets to the member use a connection, because it announces that or because datagrams do not reach it.</summary>
    public bool StreamOnly => (Traits & MemberTraits.StreamOnly) != MemberTraits.None || Datagrams != UdpReachability.Open;

    /// <summary>Whether the network makes the member <see cref="StreamOnly"/>, and not its options.</summary>
    public bool IsUdpBlocked => (Traits & MemberTraits.StreamOnly) == MemberTraits.None
        ? Datagrams != UdpReachability.Open
        : (Traits & MemberTraits.UdpBlocked) != MemberTraits.None;

    /// <summary>Begins a new generation of the node, and drops what was known about the previous one.</summary>
    public void BeginGeneration(NodeInstance instance)
    {
        Instance = instance;
        Incarnation = 0;
        Metadata = new MetadataSet(metadataLimits);
        Suspicion = null;
        _observations = null;
        MetadataRequestDeadline = Instant.Zero;
        MarkChanged();
    }

    /// <summary>Drops the cached snapshot, statement and hash.</summary>
    public void MarkChanged()
    {
        Snapshot = null;
        _encoded.Clear();
        sums.OnChange(this);
    }

    /// <summary>Writes a statement about the member's current state.</summary>
    public void WriteStatement(ref WireWriter writer, Instant now)
    {
        Encode(now);
        if (_encoded.IsEmpty)
        {
            ToStatement(now, history: false).Write(ref writer);
        }
        else
        {
            _encoded.Write(ref writer);
        }
    }

    /// <summary>Caches the statement about the member. For a dead or left member nothing is cached, because its statement contains an age.</summary>
    public void Encode(Instant now)
    {
        if (_encoded.IsEmpty && !IsGone)
        {
            _encoded.Set(ToStatement(now, history: false));
        }

        Debug.Assert(_encoded.IsEmpty || _encoded.Matches(ToStatement(now, history: false)), "A property of the member changed without a call to Changed().");
    }

    /// <summary>Creates a statement about the member's current state.</summary>
    public MemberStatement ToStatement(Instant now, bool history) => new()
    {
        Subject = Instance,
        Incarnation = Incarnation,
        // A suspected member is reported as alive here, because a suspicion is spread separately, together with its accuser. A joining member is also
        // reported as alive.
        State = State is MemberState.Suspect or MemberState.Joining ? MemberState.Alive : State,
        Endpoint = Endpoint,
        Traits = Traits,
        Features = Features,
        Accuser = State == MemberState.Dead ? Accuser : default,
        FactsVersion = Metadata.Version,
        History = history,
        AgeSeconds = IsGone ? (ulong)Math.Max(0, (now - StateSince).Ticks / TimeSpan.TicksPerSecond) : 0,
    };

    private void Set<T>(ref T field, T value)
    {
        field = value;
        MarkChanged();
    }

    private sealed class Observations
    {
        public (long ConnectionId, Instant At)? LastFrame { get; set; }

        public LivenessEvidence Signs { get; set; }

        public NodeId Accuser { get; set; }

        public DateTimeOffset? SilentSince { get; set; }

        public bool IsSuspectedByContact { get; set; }

        public EvidenceLog? Evidence { get; set; }

        public bool Refuses { get; set; }

        public bool IsUnlisted { get; set; }

        public Instant? LivenessConnectionClosedAt { get; set; }

        public bool WasLivenessConnectionDirect { get; set; }
    }
}
