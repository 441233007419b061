namespace Gossip.SignalR;

/// <summary>Holds calls back until it opens, and then starts them in their order. Awaiting one task would resume them in any order. Thread-safe.</summary>
internal sealed class OrderedStartGate
{
    private readonly Queue<Task<Task>> _waiting = [];
    private volatile bool _isOpen;

    public bool IsOpen => _isOpen;

    /// <summary>Starts a call now, or when the gate opens.</summary>
    public Task RunAsync(Func<Task> call)
    {
        lock (_waiting)
        {
            if (!_isOpen)
            {
                var waiting = new Task<Task>(call, TaskCreationOptions.RunContinuationsAsynchronously);
                _waiting.Enqueue(waiting);
                return waiting.Unwrap();
            }
        }

        return call();
    }

    public void Open()
    {
        while (Next() is { } call)
        {
            call.RunSynchronously(TaskScheduler.Default);
        }
    }

    private Task<Task>? Next()
    {
        lock (_waiting)
        {
            _isOpen = !_waiting.TryDequeue(out var call);
            return call;
        }
    }
}
