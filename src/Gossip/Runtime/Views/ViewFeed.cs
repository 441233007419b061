using System.Runtime.CompilerServices;

namespace Gossip.Runtime;

/// <summary>
/// Holds the latest view of the cluster, and lets readers wait for the next one. Views are not queued: each reader compares the last view that it saw with
/// the latest one. A slow reader therefore costs no memory, and only misses intermediate states.
/// </summary>
internal sealed class ViewFeed(ClusterView initial)
{
    private readonly Lock _gate = new();
    private TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ClusterView _current = initial;
    private bool _completed;

    public ClusterView Current => Volatile.Read(ref _current);

    public void Publish(ClusterView view)
    {
        TaskCompletionSource waiters;
        lock (_gate)
        {
            Volatile.Write(ref _current, view);
            waiters = _next;
            _next = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        waiters.TrySetResult();
    }

    /// <summary>Completes when the current view differs from the given one, or when the feed is completed.</summary>
    public Task ChangeAfter(ClusterView seen)
    {
        lock (_gate)
        {
            return _current == seen ? _next.Task : Task.CompletedTask;
        }
    }

    /// <summary>Ends all enumerations after the last view.</summary>
    public void Complete()
    {
        lock (_gate)
        {
            _completed = true;
            _next.TrySetResult();
        }
    }

    /// <summary>Returns the current view and all later ones. A slow reader skips intermediate views.</summary>
    public async IAsyncEnumerable<ClusterView> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        ClusterView? seen = null;
        while (true)
        {
            Task next;
            ClusterView current;
            bool completed;
            lock (_gate)
            {
                next = _next.Task;
                current = _current;
                completed = _completed;
            }

            if (current != seen)
            {
                seen = current;
                yield return current;
                continue;
            }

            if (completed)
            {
                yield break;
            }

            await next.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the changes between the views of <see cref="ReadAsync"/>. Each member of the first view is reported as an addition.</summary>
    public async IAsyncEnumerable<ClusterChange> ReadChangesAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        ClusterView? before = null;
        await foreach (var view in ReadAsync(cancellationToken).ConfigureAwait(false))
        {
            foreach (var change in Compare(before, view))
            {
                yield return change;
            }

            before = view;
        }
    }

    /// <summary>Compares two views in one pass, because both are ordered by identity.</summary>
    internal static IEnumerable<ClusterChange> Compare(ClusterView? before, ClusterView after)
    {
        int i = 0, j = 0;
        var oldMembers = before?.Members ?? [];
        while (i < oldMembers.Length || j < after.Members.Length)
        {
            var order = i == oldMembers.Length ? 1 : j == after.Members.Length ? -1 : oldMembers[i].Id.CompareTo(after.Members[j].Id);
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
                var (old, current) = (oldMembers[i++], after.Members[j++]);
                if (!ReferenceEquals(old, current) && Classify(old, current) is { } kind)
                {
                    yield return new ClusterChange(kind, old, current, after);
                }
            }
        }
    }

    private static ClusterChangeKind? Classify(ClusterMember old, ClusterMember current) =>
        old.Instance != current.Instance ? ClusterChangeKind.Restarted
        : old.State != current.State ? ClusterChangeKind.StateChanged
        : !ReferenceEquals(old.Tags, current.Tags) || !ReferenceEquals(old.Metadata, current.Metadata) ? ClusterChangeKind.Updated
        : null; // only other details changed, such as the incarnation, the address or the library's internal values
}
