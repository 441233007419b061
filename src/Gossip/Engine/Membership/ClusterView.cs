using System.Collections.Immutable;
using System.Net;
using System.Text.Json.Serialization;

namespace Gossip;

/// <summary>
/// All members that a node knows, as an immutable snapshot. Any thread can read it without a lock. Each change creates a new view with a
/// higher <see cref="Version"/>.
/// </summary>
public sealed class ClusterView
{
    internal ClusterView(long version, ClusterMember local, ImmutableArray<ClusterMember> members)
    {
        Version = version;
        Local = local;
        Members = members;
    }

    /// <summary>The view of a node before its start: no members, not even the node itself.</summary>
    internal static ClusterView Empty { get; } = new(
        0, new ClusterMember { Instance = default, Address = new IPEndPoint(IPAddress.Any, 0), State = MemberState.Joining, Incarnation = 0, IsLocal = true }, []);

    /// <summary>A counter that rises by one with each new view of this node. Versions of different nodes cannot be compared.</summary>
    public long Version { get; }

    /// <summary>The node itself. Before the node starts it has no identity, and its state is <see cref="MemberState.Joining"/>.</summary>
    public ClusterMember Local { get; }

    /// <summary>All known members, ordered by identity. Includes this node, and dead and left members until the cluster forgets them after 24 hours.</summary>
    public ImmutableArray<ClusterMember> Members { get; }

    /// <summary>Gets the members that take part, including this node (see <see cref="ClusterMember.IsPresent"/>).</summary>
    [JsonIgnore] // a part of Members
    public IEnumerable<ClusterMember> Present => Members.Where(member => member.IsPresent);

    /// <summary>Finds a member by its identity.</summary>
    /// <param name="id">The identity of the member.</param>
    /// <returns>The member, or null when this node does not know it.</returns>
    public ClusterMember? Find(NodeId id)
    {
        // The members are sorted, and a hash table for each view would cost more than it saves.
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

    /// <summary>Gets the members in one state.</summary>
    /// <param name="state">The state of the members to return.</param>
    /// <returns>The members, in order of their identity.</returns>
    public IEnumerable<ClusterMember> InState(MemberState state) => Members.Where(member => member.State == state);

    /// <summary>Gets the members that take part and carry a tag.</summary>
    /// <param name="tag">The tag; case-sensitive.</param>
    /// <returns>The members, in order of their identity.</returns>
    public IEnumerable<ClusterMember> WithTag(string tag) => Present.Where(member => member.HasTag(tag));

    /// <summary>Gets the members that take part and have a metadata value for <paramref name="key"/>.</summary>
    /// <param name="key">The metadata key; case-sensitive.</param>
    /// <returns>The members, in order of their identity.</returns>
    public IEnumerable<ClusterMember> WithMetadata(string key) => Present.Where(member => member.Metadata.ContainsKey(key));

    /// <summary>Gets the members that take part and have exactly <paramref name="value"/> under the metadata key <paramref name="key"/>.</summary>
    /// <param name="key">The metadata key; case-sensitive.</param>
    /// <param name="value">The value; its type counts too.</param>
    /// <returns>The members, in order of their identity.</returns>
    public IEnumerable<ClusterMember> WithMetadata(string key, MetadataValue value) =>
        Present.Where(member => member.Metadata.TryGetValue(key, out var found) && found.Equals(value));
}
