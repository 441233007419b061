namespace Gossip.Schedules;

/// <summary>One period in which this node leads a schedule. A due job either starts, or the leader resigns, but never both. Thread-safe.</summary>
internal sealed class LeaderTerm(TimeSpan startTimeout, TimeProvider time)
{
    private readonly Lock _gate = new();

    /// <summary>Its continuations run inline, so the election releases the lock without the thread pool.</summary>
    private readonly TaskCompletionSource _abandoned = new();
    private DateTimeOffset? _due = time.GetUtcNow();
    private Func<Task>? _undo;
    private volatile bool _hasResigned;

    public bool HasResigned => _hasResigned;

    /// <summary>Completes when the lock must be released without a wait for the leader's loop.</summary>
    public Task Abandoned => _abandoned.Task;

    /// <summary>Sets the time at which a job should start, and how to take back its record. Returns false if the leader has resigned.</summary>
    public bool TryExpect(DateTimeOffset? due, Func<Task>? undo = null)
    {
        lock (_gate)
        {
            _due = due;
            _undo = undo;
            return !_hasResigned;
        }
    }

    /// <summary>Rules out a resignation while the job runs, because the next leader's run would overlap it.</summary>
    public bool TryStartJob() => TryExpect(due: null);

    /// <summary>
    /// Resigns if the job is overdue. The first call takes back the occurrence's record, which needs the lock. A starved pool cannot deliver the answer to
    /// that write, so the next call releases the lock without waiting for it.
    /// </summary>
    public void OnStarved(object? sender, EventArgs e)
    {
        if (_hasResigned)
        {
            _abandoned.TrySetResult();
            return;
        }

        Func<Task>? undo;
        lock (_gate)
        {
            _hasResigned = time.GetUtcNow() - _due >= startTimeout;
            undo = _hasResigned ? _undo : null;
        }

        _ = undo?.Invoke();
    }
}
