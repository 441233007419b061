using System.Collections.Concurrent;

namespace Orleans.Clustering.Gossip;

/// <summary>The enumerations of one grain that callers have begun and not finished. They exist only in the activation. Thread-safe.</summary>
internal sealed class OpenEnumerations(TimeSpan responseTimeout, TimeProvider time)
{
    private readonly ConcurrentDictionary<Guid, long> _lastCalls = new(concurrencyLevel: 1, capacity: 1);
    private long _sweptAt = time.GetTimestamp();

    public bool IsAnyOpen => _lastCalls.Any(entry => !IsAbandoned(entry.Value));

    /// <summary>Records a finished call of <see cref="IAsyncEnumerableGrainExtension"/>. Call it in a turn of the grain.</summary>
    public void Record(IIncomingGrainCallContext call)
    {
        if (call.Request.GetArgumentCount() == 0 || call.Request.GetArgument(0) is not Guid enumeration)
        {
            return;
        }

        if (call.Result is (EnumerationResult.Element or EnumerationResult.Batch or EnumerationResult.Heartbeat, _))
        {
            _lastCalls[enumeration] = time.GetTimestamp();
        }
        else
        {
            _lastCalls.TryRemove(enumeration, out _);
        }

        if (IsAbandoned(_sweptAt))
        {
            Sweep();
        }
    }

    /// <summary>Orleans drops an enumeration after one to two response timeouts without a call.</summary>
    private bool IsAbandoned(long lastCall) => time.GetElapsedTime(lastCall) / 2 > responseTimeout;

    private void Sweep()
    {
        _sweptAt = time.GetTimestamp();
        foreach (var entry in _lastCalls.Where(entry => IsAbandoned(entry.Value)))
        {
            _lastCalls.TryRemove(entry);
        }
    }
}
