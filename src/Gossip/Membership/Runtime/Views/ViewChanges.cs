using System.Runtime.CompilerServices;
using Gossip.Primitives;

namespace Gossip.Runtime;

/// <summary>Follows the views of a node, which a slow reader may skip, and finds what has changed between two of them.</summary>
internal static class ViewChanges
{
    /// <summary>Waits until the node has started and its view satisfies a condition.</summary>
    /// <exception cref="GossipStateException">The node stopped first.</exception>
    public static async Task<ClusterView> WaitForAsync(
        this ObservableValue<ClusterView> views, Func<ClusterView, bool> condition, CancellationToken cancellationToken) =>
        await views.ReadAsync(cancellationToken).FirstOrDefaultAsync(view => view != ClusterView.Empty && condition(view), cancellationToken)
            .ConfigureAwait(false)
        ?? throw new GossipStateException("Waiting for members", GossipNodeState.Stopped);

    /// <summary>Returns the changes between the views. Each member of the first view is reported as an addition.</summary>
    public static async IAsyncEnumerable<ClusterChange> ReadChangesAsync(
        this ObservableValue<ClusterView> views, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        ClusterView? before = null;
        await foreach (var view in views.ReadAsync(cancellationToken).ConfigureAwait(false))
        {
            foreach (var change in Compare(before, view))
            {
                yield return change;
            }

            before = view;
        }
    }

    /// <summary>Compares two views in one pass, because both are ordered by identity.</summary>
    public static IEnumerable<ClusterChange> Compare(ClusterView? before, ClusterView after)
    {
        int i = 0, j = 0;
        var oldMembers = before?.Members ?? [];
        while (i < oldMembers.Length || j < after.Members.Length)
        {
            var order = (i < oldMembers.Length, j < after.Members.Length) switch
            {
                (false, _) => 1, // only added members remain
                (_, false) => -1, // only removed members remain
                _ => oldMembers[i].Id.CompareTo(after.Members[j].Id),
            };
            if (order < 0)
            {
                yield return new ClusterChange(ClusterChangeKind.Removed, oldMembers[i++], null, after);
            }
            else if (order > 0)
            {
                yield return new ClusterChange(ClusterChangeKind.Added, null, after.Members[j++], after);
            }
            else
            {
                var old = oldMembers[i++];
                var current = after.Members[j++];
                if (!ReferenceEquals(old, current) && Classify(old, current) is { } kind)
                {
                    yield return new ClusterChange(kind, old, current, after);
                }
            }
        }
    }

    private static ClusterChangeKind? Classify(ClusterMember old, ClusterMember current)
    {
        if (old.Instance != current.Instance)
        {
            return ClusterChangeKind.Restarted;
        }

        if (old.State != current.State)
        {
            return ClusterChangeKind.StateChanged;
        }

        if (!ReferenceEquals(old.Tags, current.Tags) || !ReferenceEquals(old.Metadata, current.Metadata))
        {
            return ClusterChangeKind.Updated;
        }

        return null; // only other details changed, such as the incarnation, the address or the library's internal values
    }
}
