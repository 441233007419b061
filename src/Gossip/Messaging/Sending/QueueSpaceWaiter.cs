namespace Gossip.Messaging;

/// <summary>
/// Creates the cancellation token of a message that waits for queue space. It fires on timeout, eviction, cancellation or shutdown.
/// </summary>
internal sealed class QueueSpaceWaiter(TimeProvider time, int capacity, CancellationToken stopped)
{
    private readonly Backlog _backlog = new(capacity);

    public Wait Begin(NodeId target, QueueFullMode whenFull, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var entry = whenFull == QueueFullMode.DropOldest ? _backlog.Enter(target) : null;
        var timer = new CancellationTokenSource(timeout, time);
        return new Wait(entry, timer, CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellationToken, stopped, entry?.Dropped ?? default));
    }

    internal sealed class Wait(Backlog.Entry? entry, CancellationTokenSource timer, CancellationTokenSource linkedSource) : IDisposable
    {
        public CancellationToken Token => linkedSource.Token;

        /// <summary>Whether the message was dropped for a newer one.</summary>
        public bool IsDropped => entry?.Dropped.IsCancellationRequested == true;

        /// <summary>Whether the timeout has expired.</summary>
        public bool HasTimedOut => timer.IsCancellationRequested;

        public void Dispose()
        {
            entry?.Dispose();
            timer.Dispose();
            linkedSource.Dispose();
        }
    }
}
