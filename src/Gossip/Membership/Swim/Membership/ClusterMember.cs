using System.Collections.Immutable;
using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Text.Json.Serialization;
using Gossip.Primitives;
using Gossip.Swim;

namespace Gossip;

/// <summary>An immutable snapshot of one member, as this node sees it. Each change to the member creates a new snapshot.</summary>
public sealed record ClusterMember
{
    /// <summary>One field for all internal flags, because a view has thousands of members.</summary>
    private readonly Marks _marks;

    [Flags]
    private enum Marks : ushort
    {
        None = 0,
        IsTooOld = 1,
        IsSuspectedByContact = 2,
        Refuses = 4,
        IsUnlisted = 8,
        IsLivenessConnectionClosed = 16,
        WasLivenessConnectionDirect = 32,
        AwaitsMetadata = 64,
        LacksMetadata = 128,
        IsUdpBlocked = 256,
        IsBefore015 = 512,
    }

    /// <summary>Creates a member whose required properties the caller sets.</summary>
    public ClusterMember()
    {
    }

    /// <summary>Creates an alive member on loopback that is not the local node, for a test. Set the properties that the test needs.</summary>
    [SetsRequiredMembers]
    public ClusterMember(NodeId id)
    {
        Instance = new NodeInstance(id, 1);
        Address = new IPEndPoint(IPAddress.Loopback, 0);
        State = MemberState.Alive;
    }

    /// <summary>The identity of the node, which stays the same across restarts.</summary>
    public NodeId Id => Instance.Id;

    /// <summary>
    /// The name that the member gave itself: its <see cref="GossipOptions.NodeId"/> if that is a name, and otherwise its machine's name and its port, such as
    /// <c>build-7:11511</c>. It is the <see cref="NodeId.Prefix"/> until the name has arrived.
    /// </summary>
    /// <remarks>A name has no control characters and about 128 characters at most. It is no identity, because two members can have the same name.</remarks>
    public string Name { get => OwnName ?? Id.Prefix; init => OwnName = value; }

    /// <summary>The identity of the member's process: the node's identity and its generation, which increases with each restart.</summary>
    public required NodeInstance Instance { get; init; }

    /// <summary>
    /// The endpoint at which peers reach the member by UDP and TCP. It is <c>0.0.0.0:0</c> for clients, and for members that are reachable
    /// only at their <see cref="WebAddress"/>.
    /// </summary>
    [JsonConverter(typeof(GossipJsonConverter))]
    public required IPEndPoint Address { get; init; }

    /// <summary>The URL at which peers reach the member by WebSocket or HTTP, or null when it has none (see <see cref="WebOptions.Address"/>).</summary>
    public Uri? WebAddress => Web?.Uri;

    /// <summary>The state of the member, as this node sees it.</summary>
    [JsonConverter(typeof(JsonStringEnumConverter<MemberState>))]
    public required MemberState State { get; init; }

    /// <summary>What this node concludes about the member's process. Unlike <see cref="State"/>, it tells an exit from a lack of response.</summary>
    /// <remarks>Verdicts can differ, because each node has its own evidence. A change of the verdict alone is no <see cref="ClusterChange"/>.</remarks>
    [JsonIgnore]
    public MemberVerdict Verdict => MemberVerdictTracker.Of(State, Refuses, IsUnlisted);

    /// <summary>
    /// Whether this node has proof that the member has exited: it is not responding, and its host has closed a connection that stays open while it
    /// runs. Refusals and timeouts alone are no proof. Only Orleans silos keep these connections, so false says nothing about the member.
    /// </summary>
    [JsonIgnore]
    public bool IsEndProven => MemberVerdictTracker.IsEndProven(State, IsLivenessConnectionClosed);

    /// <summary>Whether <see cref="IsEndProven"/> is true, and neither a proxy nor a firewall can have closed that connection.</summary>
    [JsonIgnore]
    [EditorBrowsable(EditorBrowsableState.Never)] // for Orleans' provider
    public bool IsProofDirect => IsEndProven && WasLivenessConnectionDirect;

    /// <summary>
    /// A counter that only the member itself increments, for example to refute a suspicion (SWIM §4.2). Within one generation, a state with a higher
    /// incarnation supersedes a state with a lower one. The counter starts at 0 in each generation.
    /// </summary>
    public required ulong Incarnation { get; init; }

    /// <summary>Whether the member is the local node.</summary>
    public required bool IsLocal { get; init; }

    /// <summary>The tags of the member, in ordinal order. Tags are case-sensitive.</summary>
    public ImmutableSortedSet<string> Tags { get; init; } = [with(StringComparer.Ordinal)];

    /// <summary>The metadata of the member.</summary>
    public MetadataMap Metadata { get; init; } = MetadataMap.Empty;

    /// <summary>
    /// The application version that the member reported when it started, or an empty string when it has none (see
    /// <see cref="GossipOptions.ApplicationVersion"/>).
    /// </summary>
    public string ApplicationVersion { get; init; } = "";

    /// <summary>
    /// Whether the member receives no datagrams from this node: because of its options (<see cref="GossipOptions.TcpOnly"/>,
    /// <see cref="GossipOptions.WebOnly"/>), or for as long as UDP is blocked between the two.
    /// </summary>
    public bool TcpOnly { get; init; }

    /// <summary>Whether the member runs a release that this one refuses. It can still have joined through a member of the previous release.</summary>
    internal bool IsTooOld { get => Has(Marks.IsTooOld); init => _marks = With(Marks.IsTooOld, value); }

    /// <summary>Whether the member runs a release before 0.15, whose silos leave the delivery of streams to Orleans' pulling agents.</summary>
    internal bool IsBefore015 { get => Has(Marks.IsBefore015); init => _marks = With(Marks.IsBefore015, value); }

    /// <summary>While the member is suspected or dead, the time at which this node first suspected it or heard of its death.</summary>
    internal DateTimeOffset? SilentSince
    {
        get => SilentSinceSeconds == 0 ? null : DateTimeOffset.FromUnixTimeSeconds(SilentSinceSeconds);
        init => SilentSinceSeconds = uint.CreateSaturating(value?.ToUnixTimeSeconds() ?? 0);
    }

    /// <summary>
    /// On a client, whether its contact suspects the member. A client has no suspicions of its own, so <see cref="State"/> does not show that.
    /// </summary>
    internal bool IsSuspectedByContact { get => Has(Marks.IsSuspectedByContact); init => _marks = With(Marks.IsSuspectedByContact, value); }

    /// <summary>Unix time. It has a sixth of the size of the time itself, which counts in a view of thousands.</summary>
    private uint SilentSinceSeconds { get; init; }

    /// <summary>Whether new work should go elsewhere, because the member does not respond.</summary>
    internal bool IsSuspected => State is MemberState.Suspect or MemberState.Dead || IsSuspectedByContact;

    internal bool Refuses { get => Has(Marks.Refuses); init => _marks = With(Marks.Refuses, value); }

    internal bool IsUnlisted { get => Has(Marks.IsUnlisted); init => _marks = With(Marks.IsUnlisted, value); }

    internal bool IsLivenessConnectionClosed { get => Has(Marks.IsLivenessConnectionClosed); init => _marks = With(Marks.IsLivenessConnectionClosed, value); }

    /// <inheritdoc cref="Member.WasLivenessConnectionDirect"/>
    internal bool WasLivenessConnectionDirect
    {
        get => Has(Marks.WasLivenessConnectionDirect);
        init => _marks = With(Marks.WasLivenessConnectionDirect, value);
    }

    internal string? OwnName { get; init; }

    /// <summary>Whether the member has announced tags, metadata or a name, and none of them has arrived yet.</summary>
    internal bool AwaitsMetadata { get => Has(Marks.AwaitsMetadata); init => _marks = With(Marks.AwaitsMetadata, value); }

    /// <summary>Whether some of the metadata entries that the member had when this node found it are missing. They can arrive in several frames.</summary>
    internal bool LacksMetadata { get => Has(Marks.LacksMetadata); init => _marks = With(Marks.LacksMetadata, value); }

    /// <summary>Whether the network makes the member <see cref="TcpOnly"/>, and not its options.</summary>
    internal bool IsUdpBlocked { get => Has(Marks.IsUdpBlocked); init => _marks = With(Marks.IsUdpBlocked, value); }

    internal WebAddress? Web { get; init; }

    /// <summary><see cref="Address"/> and <see cref="Web"/> combined, in the form that the transport dials.</summary>
    internal NodeEndpoint Endpoint => Web switch
    {
        null => NodeEndpoint.From(Address),
        _ when Address.Port == 0 => NodeEndpoint.From(Web),
        _ => NodeEndpoint.From(Address) with { Web = Web },
    };

    /// <summary>The values that the library's own components publish for the member, separately from the user's metadata.</summary>
    internal MetadataMap SystemMetadata { get; init; } = MetadataMap.Empty;

    /// <summary>
    /// Whether the member takes part in the cluster: its state is <see cref="MemberState.Alive"/>, <see cref="MemberState.Suspect"/> or
    /// <see cref="MemberState.Leaving"/>.
    /// </summary>
    public bool IsPresent => State is MemberState.Alive or MemberState.Suspect or MemberState.Leaving;

    /// <summary>Whether the member carries <paramref name="tag"/>.</summary>
    /// <param name="tag">The tag; case-sensitive.</param>
    /// <returns>True when the member carries the tag.</returns>
    public bool HasTag(string tag) => Tags.Contains(tag);

    /// <summary>Formats the name, the address and the state for logs.</summary>
    /// <returns>For example <c>web-1@1a2b 10.0.0.4:11511 Alive</c>.</returns>
    public override string ToString() => $"{Instance} {Endpoint} {State}";

    private bool Has(Marks mark) => (_marks & mark) != Marks.None;

    private Marks With(Marks mark, bool isSet) => isSet ? _marks | mark : _marks & ~mark;
}
