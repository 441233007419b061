namespace Gossip.Bench.Locks;

/// <summary>A system with locks and a store that can be watched.</summary>
internal interface ILockSide
{
    /// <summary>Starts a client with a lease of its own.</summary>
    Task<ILockUser> LockUserAsync(int number, CancellationToken cancellationToken);

    /// <summary>Lets a process take a lock with a lease of this many seconds, and crash. Returns when it has crashed.</summary>
    Task CrashHolderAsync(string name, int leaseSeconds, CancellationToken cancellationToken);

    /// <summary>Watches one key many times, and calls back for each value that a watch sees.</summary>
    Task<IAsyncDisposable> WatchAsync(string key, int watches, Action<string> onValue, CancellationToken cancellationToken);

    Task SetAsync(string key, string value, CancellationToken cancellationToken);
}

/// <summary>Takes locks under one lease.</summary>
internal interface ILockUser : IAsyncDisposable
{
    /// <summary>Waits for a lock. Its disposal releases it.</summary>
    Task<IAsyncDisposable> AcquireAsync(string name, CancellationToken cancellationToken);
}
