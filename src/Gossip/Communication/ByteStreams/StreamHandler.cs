namespace Gossip.ByteStreams;

/// <summary>One registered handler, and its calls that have not ended. The slot of its stream identifies a call. Thread-safe.</summary>
internal sealed class StreamHandler(Func<GossipStream, CancellationToken, Task> handle)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<StreamSlot, TaskCompletionSource> _calls = [];
    private bool _isClosed;

    public Func<GossipStream, CancellationToken, Task> Function => handle;

    /// <summary>Counts a call before its stream is accepted, so that a disposal cannot miss it. Returns false if the handler is closed.</summary>
    public bool TryBegin(StreamSlot call)
    {
        lock (_gate)
        {
            return !_isClosed && _calls.TryAdd(call, new(TaskCreationOptions.RunContinuationsAsynchronously));
        }
    }

    public void End(StreamSlot call)
    {
        lock (_gate)
        {
            _calls[call].SetResult();
            _calls.Remove(call);
        }
    }

    /// <summary>Refuses further calls. The task completes when all calls have ended, apart from the caller's.</summary>
    public Task Close(StreamSlot? caller)
    {
        lock (_gate)
        {
            _isClosed = true;
            return Task.WhenAll(_calls.Where(call => call.Key != caller).Select(static call => call.Value.Task));
        }
    }
}
