using Microsoft.Extensions.Caching.Hybrid;

namespace Gossip.Caching;

/// <summary>Lets the callers on this node that miss the same key share one load. The load is cancelled when all of them have given up.</summary>
internal sealed class StampedeProtection(ClusterCache cache, HybridLocalCache copies)
{
    private readonly Dictionary<LoadId, Load> _loads = [];

    /// <summary>Gets a value that no write or removal had replaced when the call began.</summary>
    public async Task<HybridValue> RunAsync(
        LoadId id, string[] tags, Func<KeyInvalidationTracker, CancellationToken, Task<HybridValue>> fetch, CancellationToken cancellationToken)
    {
        for (var isSecond = false; ; isSecond = true)
        {
            var (load, isNew) = Join(id, tags, cache.Term);
            if (isNew)
            {
                // A factory that blocks must not keep its caller from giving up.
                _ = cancellationToken.CanBeCanceled ? Task.Run(() => FetchAsync(load, fetch), CancellationToken.None) : FetchAsync(load, fetch);
            }

            var value = await WaitAsync(load, cancellationToken).ConfigureAwait(false);
            if (isNew || isSecond)
            {
                return value; // the load began after this call
            }

            // Without a lease, an earlier load may have missed a removal. Its callers share a second load, which begins after their calls.
            if (load.Watch.Term != 0 && !load.Watch.IsAnyRemoved(value.Tags))
            {
                return value;
            }
        }
    }

    private (Load Load, bool IsNew) Join(LoadId id, string[] tags, long term)
    {
        lock (_loads)
        {
            if (_loads.TryGetValue(id, out var load) && load.Watch.IsUnchanged(term, tags))
            {
                load.Callers++;
                return (load, false);
            }

            load = new Load(id, new KeyInvalidationTracker(id.Key, term));
            _loads[id] = load;
            copies.Watch(load.Watch);
            return (load, true);
        }
    }

    private async Task FetchAsync(Load load, Func<KeyInvalidationTracker, CancellationToken, Task<HybridValue>> fetch)
    {
        var fetching = fetch(load.Watch, load.Cancellation.Token);
        await ((Task)fetching).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_loads)
        {
            Close(load);
        }

        copies.Unwatch(load.Watch);
        load.Ended.SetResult(fetching);
    }

    private async Task<HybridValue> WaitAsync(Load load, CancellationToken cancellationToken)
    {
        Task<HybridValue> outcome;
        try
        {
            outcome = await load.Ended.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException e)
        {
            if (Leave(load))
            {
                await load.Cancellation.CancelAsync().ConfigureAwait(false);
            }

            throw new OperationCanceledException(e.Message, e, cancellationToken); // the exact type that .NET's implementation throws
        }

        return await outcome.ConfigureAwait(false);
    }

    /// <summary>Returns whether this was the last caller.</summary>
    private bool Leave(Load load)
    {
        lock (_loads)
        {
            load.Callers--;
            if (load.Callers == 0)
            {
                Close(load);
            }

            return load.Callers == 0;
        }
    }

    private void Close(Load load)
    {
        if (_loads.GetValueOrDefault(load.Id) == load)
        {
            _loads.Remove(load.Id);
        }
    }

    private sealed class Load(LoadId id, KeyInvalidationTracker watch)
    {
        public LoadId Id => id;

        public KeyInvalidationTracker Watch => watch;

        /// <summary>Needs no disposal, because it has no timer.</summary>
        public CancellationTokenSource Cancellation { get; } = new();

        /// <summary>Never fails itself, so a load without callers leaves no unobserved exception.</summary>
        public TaskCompletionSource<Task<HybridValue>> Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public int Callers { get; set; } = 1;
    }
}

/// <summary>The properties in which calls must agree to share a load.</summary>
internal readonly record struct LoadId(string Key, Type Type, HybridCacheEntryFlags Flags);
