using System.ComponentModel;
using System.Runtime.CompilerServices;
using Gossip.Runtime;

namespace Gossip;

/// <content>Watching the node's view of the cluster, and its events.</content>
public sealed partial class GossipNode
{
    /// <inheritdoc/>
    public IAsyncEnumerable<ClusterChange> WatchAsync(CancellationToken cancellationToken = default) => _context.Views.ReadChangesAsync(cancellationToken);

    /// <inheritdoc/>
    public IReadOnlyList<ConnectedClient> Clients => [.. _context.ClientDirectory.Current.Values];

    /// <inheritdoc/>
    public IAsyncEnumerable<ClientChanged> WatchClientsAsync(CancellationToken cancellationToken = default) =>
        _context.ClientDirectory.WatchAsync(cancellationToken);

    /// <inheritdoc/>
    public Task<ClusterView> WaitForMembersAsync(int count, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(count);
        return WaitForViewAsync(view => view.Present.Take(count).Count() == count, cancellationToken);
    }

    /// <inheritdoc/>
    public async Task<ClusterView> WaitForViewAsync(Func<ClusterView, bool> condition, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(condition);
        return await _context.Views.WaitForAsync(condition, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Enumerates each member's current value for a metadata key, and then every change of those values. Filters <see cref="WatchAsync"/>.</summary>
    /// <param name="key">The key, which is case-sensitive.</param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <returns>The changes.</returns>
    /// <exception cref="ArgumentException"><paramref name="key"/> is null or empty. Thrown when the enumeration starts.</exception>
    [EditorBrowsable(EditorBrowsableState.Advanced)]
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

    /// <summary>Returns the latest view at regular intervals until the node stops, for periodic work. For changes, use <see cref="WatchAsync"/>.</summary>
    /// <param name="period">The interval, which must be greater than zero. A slow reader skips ticks instead of receiving several at once.</param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <returns>The view at each tick.</returns>
    /// <exception cref="ArgumentOutOfRangeException">
    /// <paramref name="period"/> is not valid for a <see cref="PeriodicTimer"/>. Thrown when the enumeration starts.
    /// </exception>
    [EditorBrowsable(EditorBrowsableState.Advanced)]
    public async IAsyncEnumerable<ClusterView> TicksAsync(TimeSpan period, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var timer = new PeriodicTimer(period, Time);
        if (!await _context.Views.ReadAsync(cancellationToken).AnyAsync(static view => view != ClusterView.Empty, cancellationToken).ConfigureAwait(false))
        {
            yield break; // the node stopped without having started
        }

        using var stop = _context.Stopped.UnsafeRegister(static timer => ((PeriodicTimer)timer!).Dispose(), timer);
        while (await timer.WaitForNextTickAsync(cancellationToken).ConfigureAwait(false))
        {
            yield return View;
        }
    }

    /// <summary>
    /// Tracks the present members (see <see cref="ClusterView.Present"/>) that satisfy a condition, and keeps data for each of them, such as a connection.
    /// The group can include this node. If you keep no such data, use <see cref="WatchAsync"/>.
    /// </summary>
    /// <typeparam name="TData">The type of the data.</typeparam>
    /// <param name="belongs">
    /// The condition. It is evaluated for each present member whenever the view changes. It can be the <c>Matches</c> method of a
    /// <see cref="TagExpression"/> or a <see cref="MetadataFilter"/>. An exception counts as false.
    /// </param>
    /// <param name="added">
    /// Creates a member's data when the member enters the group, and again if the member restarts. It must not block. If it throws, the member is not
    /// added, and the function is called again the next time any member changes.
    /// </param>
    /// <param name="removed">Releases a member's data. It is called once, after the member has left the group. It must not block. Default: null.</param>
    /// <returns>
    /// The group, which already contains the present members that satisfy the condition. It is updated until it is disposed or the node stops. The three
    /// functions are never called concurrently.
    /// </returns>
    /// <exception cref="GossipStateException">The node was not started.</exception>
    [EditorBrowsable(EditorBrowsableState.Advanced)]
    public NodeGroup<TData> Group<TData>(Predicate<ClusterMember> belongs, Func<ClusterMember, TData> added, Action<ClusterMember, TData>? removed = null)
    {
        ArgumentNullException.ThrowIfNull(belongs);
        ArgumentNullException.ThrowIfNull(added);
        return new NodeGroup<TData>(Runtime.Views, belongs, added, removed, Logger);
    }

    /// <summary>
    /// Registers a function that is called for each event of a type, until the returned registration is disposed or the node stops. Calls run one at a time
    /// on the thread pool, independently of the node and of other hooks. To follow the members, use <see cref="WatchAsync"/>.
    /// </summary>
    /// <remarks>
    /// If the hook throws, the exception is logged and the hook continues with the next event. If more than 1024 events are queued for a slow hook, the
    /// oldest are dropped. A second limit applies to events about handlers, because each holds a reference to its message. If the queued events hold more
    /// than 16 MiB of messages, the newest events are dropped. The metric <c>gossip.hooks.dropped</c> counts both kinds of drops.
    /// </remarks>
    /// <typeparam name="TEvent">
    /// The type of events: a type derived from <see cref="NodeEvent"/>, or <see cref="NodeEvent"/> itself for all events.
    /// </typeparam>
    /// <param name="hook">The function. Its token fires when the hook is removed.</param>
    /// <returns>A registration that removes the hook when it is disposed. Disposing does not abort a call that is in progress.</returns>
    public IDisposable Hook<TEvent>(Func<TEvent, CancellationToken, ValueTask> hook)
        where TEvent : NodeEvent
    {
        ArgumentNullException.ThrowIfNull(hook);
        return _context.Hooks.Add(hook);
    }
}
