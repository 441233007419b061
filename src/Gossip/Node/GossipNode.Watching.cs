using System.Runtime.CompilerServices;

namespace Gossip;

/// <content>Watching the node's view of the cluster.</content>
public sealed partial class GossipNode
{
    /// <summary>
    /// Enumerates membership changes until the node stops. The enumeration begins with an <see cref="ClusterChangeKind.Added"/> change for each known member.
    /// </summary>
    /// <remarks>
    /// For a slow reader, several changes of one member are combined into one. Tags and metadata of a new member can arrive a moment later, as an update.
    /// If the node has not started yet, the enumeration waits for it to start.
    /// </remarks>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <returns>The changes.</returns>
    public async IAsyncEnumerable<ClusterChange> WatchAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        if (await WaitForRuntimeAsync(cancellationToken).ConfigureAwait(false) is { } runtime)
        {
            await foreach (var change in runtime.Views.ReadChangesAsync(cancellationToken).ConfigureAwait(false))
            {
                yield return change;
            }
        }
    }

    /// <summary>
    /// Waits until the cluster has at least the given number of present members, including this node. It can be called before the node starts.
    /// </summary>
    /// <param name="count">The number of members. See <see cref="ClusterView.Present"/>.</param>
    /// <param name="cancellationToken">Cancels the wait, which has no timeout.</param>
    /// <returns>The first view with at least that many members.</returns>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="count"/> is less than 1.</exception>
    /// <exception cref="GossipStateException">The node stopped before the wait was over.</exception>
    public Task<ClusterView> WaitForMembersAsync(int count, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(count);
        return WaitForViewAsync(view => view.Present.Take(count).Count() == count, cancellationToken);
    }

    /// <summary>Waits until the node's view satisfies a condition, for example that two members have a tag. It can be called before the node starts.</summary>
    /// <param name="condition">Checks a view. It is called for the current view, and then whenever the view changes.</param>
    /// <param name="cancellationToken">Cancels the wait, which has no timeout.</param>
    /// <returns>The first view that satisfies the condition.</returns>
    /// <exception cref="GossipStateException">The node stopped before the wait was over.</exception>
    public async Task<ClusterView> WaitForViewAsync(Func<ClusterView, bool> condition, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(condition);
        if (await WaitForRuntimeAsync(cancellationToken).ConfigureAwait(false) is { } runtime)
        {
            await foreach (var view in runtime.Views.ReadAsync(cancellationToken).ConfigureAwait(false))
            {
                if (condition(view))
                {
                    return view;
                }
            }
        }

        throw new GossipStateException("Waiting for members", GossipNodeState.Stopped);
    }

    /// <summary>Enumerates each member's current value for a metadata key, and then every change of those values.</summary>
    /// <param name="key">The key, which is case-sensitive.</param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <returns>The changes.</returns>
    /// <exception cref="ArgumentException"><paramref name="key"/> is null or empty. Thrown when the enumeration starts.</exception>
    public async IAsyncEnumerable<MetadataChange> WatchMetadataAsync(string key, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        await foreach (var change in WatchAsync(cancellationToken).ConfigureAwait(false))
        {
            var before = Value(change.Previous);
            var after = Value(change.Current);
            if (before != after)
            {
                yield return new MetadataChange(change.Member, key, before, after);
            }
        }

        MetadataValue? Value(ClusterMember? member) =>
            member is not null && member.Metadata.TryGetValue(key, out MetadataValue value) ? value : default(MetadataValue?);
    }

    /// <summary>Returns the latest view at regular intervals until the node stops, for periodic work.</summary>
    /// <param name="period">The interval, which must be greater than zero. A slow reader skips ticks instead of receiving several at once.</param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <returns>The view at each tick.</returns>
    /// <exception cref="ArgumentOutOfRangeException">
    /// <paramref name="period"/> is not valid for a <see cref="PeriodicTimer"/>. Thrown when the enumeration starts.
    /// </exception>
    public async IAsyncEnumerable<ClusterView> TicksAsync(TimeSpan period, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var timer = new PeriodicTimer(period, _time);
        if (await WaitForRuntimeAsync(cancellationToken).ConfigureAwait(false) is not { } runtime)
        {
            yield break;
        }

        using var stop = runtime.Stopped.UnsafeRegister(static timer => ((PeriodicTimer)timer!).Dispose(), timer);
        while (await timer.WaitForNextTickAsync(cancellationToken).ConfigureAwait(false))
        {
            yield return runtime.Views.Current;
        }
    }
}
