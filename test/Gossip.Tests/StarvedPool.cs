namespace Gossip.Tests;

/// <summary>Caps the thread pool of this process and blocks all its threads, until it is disposed. Only for a test that has its process to itself.</summary>
internal sealed class StarvedPool : IDisposable
{
    private const int Threads = 4;

    private readonly ManualResetEventSlim _mayEnd = new();
    private readonly int _maxThreads;

    /// <summary>Returns when the pool runs nothing any more. Must not be called on one of its threads.</summary>
    public StarvedPool()
    {
        ThreadPool.GetMaxThreads(out _maxThreads, out _);
        if (!ThreadPool.SetMinThreads(Threads, 1) || !ThreadPool.SetMaxThreads(Threads, 1))
        {
            throw new PlatformNotSupportedException("The thread pool cannot be capped.");
        }

        // Some threads may be blocked already, so their number proves nothing. An item that does not begin does.
        for (var hasBegun = true; hasBegun;)
        {
            var begun = new ManualResetEventSlim();
            ThreadPool.UnsafeQueueUserWorkItem(
                _ =>
                {
                    begun.Set();
                    _mayEnd.Wait();
                },
                null);
            hasBegun = begun.Wait(TimeSpan.FromSeconds(0.5));
        }
    }

    /// <summary>Runs code on a thread that is not the pool's.</summary>
    public static Task OnOwnThreadAsync(Action action) =>
        Task.Factory.StartNew(action, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public void Dispose()
    {
        ThreadPool.SetMaxThreads(_maxThreads, 1);
        _mayEnd.Set();
    }
}
