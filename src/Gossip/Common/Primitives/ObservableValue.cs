using System.Runtime.CompilerServices;

namespace Gossip.Primitives;

/// <summary>
/// Holds the latest value of something that changes, and lets readers wait for the next one. Values are not queued, so a slow reader costs no memory, and only
/// misses intermediate values. Thread-safe.
/// </summary>
internal sealed class ObservableValue<T>(T initial)
{
    private readonly Lock _gate = new();
    private volatile Entry _latest = new(initial, isLast: false);

    public T Current => _latest.Value;

    /// <summary>Gets the current value, and a task that completes at the next one or at the end of the feed. Returns false if the feed has ended.</summary>
    public bool Read(out T value, out Task next)
    {
        var latest = _latest;
        value = latest.Value;
        next = latest.Task;
        return !latest.IsLast;
    }

    /// <summary>Sets the value and wakes the readers, even if the value is the same.</summary>
    public void Publish(T value) => PublishIf(value, static (_, _) => true);

    /// <summary>Atomically sets the value if a condition holds for the current value and the new one.</summary>
    public void PublishIf(T value, Func<T, T, bool> condition)
    {
        lock (_gate)
        {
            if (condition(_latest.Value, value))
            {
                Replace(new Entry(value, _latest.IsLast));
            }
        }
    }

    /// <summary>Ends all enumerations after the last value.</summary>
    public void Complete()
    {
        lock (_gate)
        {
            Replace(new Entry(_latest.Value, isLast: true));
        }
    }

    /// <summary>Returns the current value, and then each different one.</summary>
    public async IAsyncEnumerable<T> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (Entry? seen = null; seen is not { IsLast: true };)
        {
            await (seen?.Task ?? Task.CompletedTask).WaitAsync(cancellationToken).ConfigureAwait(false);
            var before = seen;
            seen = _latest;
            if (before is null || !EqualityComparer<T>.Default.Equals(before.Value, seen.Value))
            {
                yield return seen.Value;
            }
        }
    }

    private void Replace(Entry next)
    {
        var replaced = _latest;
        _latest = next;
        replaced.TrySetResult();
        if (next.IsLast)
        {
            next.TrySetResult();
        }
    }

    private sealed class Entry(T value, bool isLast) : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public T Value => value;

        public bool IsLast => isLast;
    }
}

internal static class ObservableVersion
{
    /// <summary>Publishes a version number if it is the highest so far.</summary>
    public static void Advance(this ObservableValue<long> versions, long number) => versions.PublishIf(number, static (latest, number) => number > latest);
}
