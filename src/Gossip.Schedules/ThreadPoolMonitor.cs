namespace Gossip.Schedules;

/// <summary>Notices a starved thread pool. It has a thread of its own, because timers need the pool.</summary>
internal sealed class ThreadPoolMonitor : IDisposable
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource _disposed = new();

    /// <summary>Occurs on the watch's thread, after each second in which the pool has not run a probe.</summary>
    public event EventHandler? Starved;

    public ThreadPoolMonitor Start(Func<Task> queueProbe)
    {
        new Thread(() => Watch(queueProbe)) { IsBackground = true, Name = "gossip schedules" }.UnsafeStart();
        return this;
    }

    public void Report() => Starved?.Invoke(this, EventArgs.Empty);

    public void Dispose() => _disposed.TrySetResult();

    private void Watch(Func<Task> queueProbe)
    {
        var probe = queueProbe();
        while (!_disposed.Task.Wait(Period))
        {
            if (probe.IsCompleted)
            {
                probe = queueProbe();
            }
            else
            {
                Report();
            }
        }
    }
}
