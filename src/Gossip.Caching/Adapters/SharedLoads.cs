namespace Gossip.Caching;

/// <summary>Lets the callers on this node that miss the same key share one load. The load is cancelled when all of them have given up.</summary>
internal sealed class SharedLoads<TKey>
    where TKey : notnull
{
    private readonly Dictionary<TKey, Load> _loads = [];

    /// <param name="key">What is loaded.</param>
    /// <param name="now">The moment at which a new load would begin.</param>
    /// <param name="isOutdated">Whether a load that began at a moment may bring a value that has since been removed.</param>
    /// <param name="load">Loads the value.</param>
    /// <param name="cancellationToken">Ends this caller's wait.</param>
    public async Task<(CacheItem? Item, Mark Began)> RunAsync(
        TKey key, Mark now, Func<Mark, bool> isOutdated, Func<CancellationToken, Task<CacheItem?>> load, CancellationToken cancellationToken)
    {
        Load? shared;
        lock (_loads)
        {
            if (!_loads.TryGetValue(key, out shared) || isOutdated(shared.Began))
            {
                _loads[key] = shared = new Load(now, load);
            }

            shared.Callers++;
        }

        try
        {
            return (await shared.Result.Value.WaitAsync(cancellationToken).ConfigureAwait(false), shared.Began);
        }
        finally
        {
            if (Leave(key, shared) && !shared.Result.Value.IsCompleted)
            {
                await shared.Cancellation.CancelAsync().ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns whether this was the last caller.</summary>
    private bool Leave(TKey key, Load load)
    {
        lock (_loads)
        {
            if ((--load.Callers == 0 || load.Result.Value.IsCompleted) && _loads.GetValueOrDefault(key) == load)
            {
                _loads.Remove(key);
            }

            return load.Callers == 0;
        }
    }

    private sealed class Load
    {
        public Load(Mark began, Func<CancellationToken, Task<CacheItem?>> load) => (Began, Result) = (began, new(() => load(Cancellation.Token)));

        public Mark Began { get; }

        /// <summary>Needs no disposal, because it has no timer.</summary>
        public CancellationTokenSource Cancellation { get; } = new();

        /// <summary>Lazy, so that the application's code does not run under the lock.</summary>
        public Lazy<Task<CacheItem?>> Result { get; }

        public int Callers { get; set; }
    }
}
