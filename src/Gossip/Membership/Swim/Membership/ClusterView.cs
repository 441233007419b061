using System.Collections.Immutable;
using System.Net;
using System.Text.Json.Serialization;
using Gossip.Primitives;

namespace Gossip;

/// <summary>
/// An immutable snapshot of all members that a node knows. Any thread can read it without a lock. Each change creates a new view with a higher
/// <see cref="Version"/>.
/// </summary>
public sealed class ClusterView
{
    private ILookup<string, ClusterMember>? _byName;
    private ImmutableDictionary<string, KeyOwners> _owners = ImmutableDictionary<string, KeyOwners>.Empty;

    /// <summary>Creates a view from members in any order, for a test. The member with <see cref="ClusterMember.IsLocal"/> is <see cref="Local"/>.</summary>
    public ClusterView(params IEnumerable<ClusterMember> members)
    {
        Version = 1;
        Members = [.. members.OrderBy(static member => member.Id)];
        Local = Members.FirstOrDefault(static member => member.IsLocal) ?? Empty.Local;
    }

    internal ClusterView(long version, ClusterMember local, ImmutableArray<ClusterMember> members)
    {
        Version = version;
        Local = local;
        Members = members;
    }

    /// <summary>The view before the node starts. It has no members, not even the node itself.</summary>
    internal static ClusterView Empty { get; } = new(
        0,
        new ClusterMember { Instance = default, Address = new IPEndPoint(IPAddress.Any, 0), State = MemberState.Joining, Incarnation = 0, IsLocal = true },
        []);

    /// <summary>A counter that increases by one with each new view on this node. Versions from different nodes cannot be compared.</summary>
    public long Version { get; }

    /// <summary>The node itself. Before the node starts it has no identity, and its state is <see cref="MemberState.Joining"/>.</summary>
    public ClusterMember Local { get; }

    /// <summary>
    /// All known members, ordered by identity. Includes this node. Also includes members that are dead or have left, until they are forgotten after 24
    /// hours.
    /// </summary>
    public ImmutableArray<ClusterMember> Members { get; }

    /// <summary>
    /// Gets the present members: those that are alive, suspected or leaving (see <see cref="ClusterMember.IsPresent"/>). Includes this node if it is
    /// present.
    /// </summary>
    [JsonIgnore] // a subset of Members
    public IEnumerable<ClusterMember> Present => Members.Where(member => member.IsPresent);

    /// <summary>Finds a member by its identity.</summary>
    /// <param name="id">The identity of the member.</param>
    /// <returns>The member, or null when this node does not know it.</returns>
    public ClusterMember? Find(NodeId id)
    {
        // Binary search: the members are sorted, and building a hash table for each view would cost more than it saves.
        int low = 0, high = Members.Length - 1;
        while (low <= high)
        {
            var middle = (low + high) >>> 1;
            switch (Members[middle].Id.CompareTo(id))
            {
                case 0:
                    return Members[middle];
                case < 0:
                    low = middle + 1;
                    break;
                default:
                    high = middle - 1;
                    break;
            }
        }

        return null;
    }

    /// <summary>Finds a member by the text that logs and tools show for it (see <see cref="NodeId.DisplayName"/>).</summary>
    /// <param name="name">The text, such as <c>web-1</c>; case-sensitive.</param>
    /// <returns>The member, or null if the text fits no member, or several.</returns>
    public ClusterMember? FindByName(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return Members.Where(member => DisplayNameOf(member) == name).ToList() is [var only] ? only : null;
    }

    /// <summary>Gets the members that are in the given state.</summary>
    /// <param name="state">The state of the members to return.</param>
    /// <returns>The members, in order of their identity.</returns>
    public IEnumerable<ClusterMember> InState(MemberState state) => Members.Where(member => member.State == state);

    /// <summary>Gets the <see cref="Present"/> members that have a tag.</summary>
    /// <param name="tag">The tag; case-sensitive.</param>
    /// <returns>The members, in order of their identity.</returns>
    public IEnumerable<ClusterMember> WithTag(string tag) => Present.Where(member => member.HasTag(tag));

    /// <summary>Gets the <see cref="Present"/> members that have a metadata value for <paramref name="key"/>.</summary>
    /// <param name="key">The metadata key; case-sensitive.</param>
    /// <returns>The members, in order of their identity.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="key"/> is null. Thrown when the result is enumerated.</exception>
    public IEnumerable<ClusterMember> WithMetadata(string key) => Present.Where(member => member.Metadata.ContainsKey(key));

    /// <summary>Gets the <see cref="Present"/> members that have exactly <paramref name="value"/> under the metadata key <paramref name="key"/>.</summary>
    /// <param name="key">The metadata key; case-sensitive.</param>
    /// <param name="value">The value to match. Its type must match too.</param>
    /// <returns>The members, in order of their identity.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="key"/> is null. Thrown when the result is enumerated.</exception>
    public IEnumerable<ClusterMember> WithMetadata(string key, MetadataValue value) =>
        Present.Where(member => member.Metadata.TryGetValue(key, out var found) && found.Equals(value));

    /// <summary>Shares keys among the members that are alive or suspected, including this node. A member that is leaving owns no key.</summary>
    /// <param name="tag">Only members with this tag own keys; case-sensitive. Default: all members.</param>
    /// <returns>The owners in this view.</returns>
    /// <exception cref="ArgumentException"><paramref name="tag"/> is empty.</exception>
    public KeyOwners GetOwners(string? tag = null) => tag is ""
        ? throw new ArgumentException("A tag cannot be empty. Pass null for all members.", nameof(tag))
        : ImmutableInterlocked.GetOrAdd(
            ref _owners,
            tag ?? "",
            static (tag, members) => new KeyOwners(
                members.Where(member => member.State is MemberState.Alive or MemberState.Suspect && (tag.Length == 0 || member.HasTag(tag)))),
            Members);

    /// <summary>Looks up a name for <see cref="NodeNameLookup"/>.</summary>
    internal (string Name, ulong Generation)? FindName(NodeId id)
    {
        if (Find(id) is { OwnName: not null } member)
        {
            return (DisplayNameOf(member), member.Instance.Generation);
        }

        return FindAbsentVoterName(id) is { } name ? (name, 0) : null;
    }

    private string? FindAbsentVoterName(NodeId id) => Members
        .Select(member => member.SystemMetadata.TryGet(NameList.MetadataKey, out string? list)
            ? NameList.Find(list!, id)
            : null)
        .FirstOrDefault(static name => name is not null);

    private string DisplayNameOf(ClusterMember member)
    {
        _byName ??= Members.ToLookup(static other => other.Name, StringComparer.Ordinal);
        return member.OwnName is { } name && _byName[name].Count() > 1 ? $"{name}~{member.Id.Prefix}" : member.Name;
    }
}
