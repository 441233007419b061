namespace Gossip.Coordination;

/// <summary>Wakes one watch. Notifications that arrive while the watch is busy are merged. Thread-safe.</summary>
internal sealed class WatchSignal
{
    private readonly Lock _gate = new();
    private TaskCompletionSource _raised = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private WatchNotification _notification;

    public void Raise(WatchNotification notification)
    {
        lock (_gate)
        {
            _notification = _raised.TrySetResult() ? notification : _notification.Merge(notification);
        }
    }

    /// <summary>Waits for a notification, and takes all that has arrived since the last call.</summary>
    public async ValueTask<WatchNotification> TakeAsync(CancellationToken cancellationToken)
    {
        await _raised.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        lock (_gate)
        {
            _raised = new(TaskCreationOptions.RunContinuationsAsynchronously);
            return _notification;
        }
    }
}

/// <summary>Tells a watch that its answer may have changed.</summary>
/// <param name="Register">The incarnation of the register that has these versions.</param>
/// <param name="QuietUntil">No change up to this version concerns the watch, apart from those of earlier notifications. 0 if that is not known.</param>
/// <param name="Version">The last version that may concern the watch.</param>
internal readonly record struct WatchNotification(Guid Register, long QuietUntil, long Version)
{
    /// <summary>Makes a watch read, whatever it has seen.</summary>
    public static WatchNotification Anything => new(Guid.Empty, QuietUntil: 0, long.MaxValue);

    public WatchNotification Merge(WatchNotification later) =>
        later.Register == Register ? new(Register, Math.Min(QuietUntil, later.QuietUntil), Math.Max(Version, later.Version)) : Anything;
}
