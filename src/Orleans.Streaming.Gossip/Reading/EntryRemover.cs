using Gossip;
using Gossip.Coordination;

namespace Orleans.Streaming.Gossip;

/// <summary>Removes the delivered entries of all queues of a silo, many with one write. What a crash leaves is delivered again. Thread-safe.</summary>
internal sealed class EntryRemover(StoreQueues queues)
{
    /// <summary>The time in which removals gather.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private readonly Lock _gate = new();
    private List<string> _gathered = [];
    private Task _latest = Task.CompletedTask;

    /// <summary>Completes when the keys that were added so far are removed.</summary>
    public Task Done => Volatile.Read(ref _latest);

    public void Add(string key)
    {
        lock (_gate)
        {
            _gathered.Add(key);
            if (_gathered.Count == 1)
            {
                var earlier = _latest;
                _latest = Task.Run(() => RemoveAfterAsync(earlier));
            }
        }
    }

    private async Task RemoveAfterAsync(Task earlier)
    {
        await Task.Delay(Pause, TimeProvider.System).ConfigureAwait(false);
        await earlier.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        List<string> keys;
        lock (_gate)
        {
            keys = _gathered;
            _gathered = [];
        }

        await Task.WhenAll(keys.Chunk(CoordinationLimits.MaxEdits).Select(RemoveAsync)).ConfigureAwait(false);
    }

    private async Task RemoveAsync(string[] keys)
    {
        try
        {
            await queues.RemoveAsync(keys, CancellationToken.None).ConfigureAwait(false);
        }
        catch (GossipStateException)
        {
            // The node has stopped.
        }
        catch (GossipException)
        {
            Array.ForEach(keys, Add); // the node itself reports that the store is unavailable
        }
    }
}
