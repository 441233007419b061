using System.Runtime.CompilerServices;

namespace Gossip;

/// <summary>Follows the owners of keys.</summary>
public static class GossipOwnerExtensions
{
    /// <summary>
    /// Yields the present owners, and new ones whenever a member begins or ceases to own keys, or restarts. Compare each with the one before to find the
    /// keys that have moved. A slow reader gets only the latest. The enumeration ends when the node stops.
    /// </summary>
    /// <param name="members">The node.</param>
    /// <param name="tag">Only members with this tag own keys. Default: all members.</param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <returns>The owners, as <see cref="ClusterView.GetOwners"/> gives them.</returns>
    public static async IAsyncEnumerable<KeyOwners> WatchOwnersAsync(
        this IGossipMembers members, string? tag = null, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(members);
        NodeInstance[]? last = null;
        await foreach (var _ in members.WatchAsync(cancellationToken).ConfigureAwait(false))
        {
            var owners = members.View.GetOwners(tag);
            NodeInstance[] instances = [.. owners.Members.Select(static member => member.Instance)];
            if (last is null || !last.AsSpan().SequenceEqual(instances))
            {
                last = instances;
                yield return owners;
            }
        }
    }
}
