using System.Runtime.CompilerServices;

namespace Gossip.World;

/// <summary>
/// Limits the thread pool to a single thread. Whole nodes run on the pool, so their work then has a fixed order, and the seed determines the run. The
/// limit applies to the whole process, which must do nothing else.
/// </summary>
internal static class LonePool
{
    public static void Demand()
    {
        if (!ThreadPool.SetMinThreads(1, 1) || !ThreadPool.SetMaxThreads(1, 1))
        {
            throw new PlatformNotSupportedException("The thread pool cannot be limited to one thread.");
        }
    }

    /// <summary>Completes when no work is left at this moment of the simulated time. Must be called on the pool's thread.</summary>
    public static async ValueTask WhenQuiet()
    {
        while (ThreadPool.PendingWorkItemCount > 0)
        {
            await default(Turn);
        }
    }

    /// <summary>Continues after all work that is already queued.</summary>
    private readonly struct Turn : ICriticalNotifyCompletion
    {
        public bool IsCompleted => false;

        public Turn GetAwaiter() => this;

        public void GetResult()
        {
            // There is nothing to get.
        }

        public void OnCompleted(Action continuation) => UnsafeOnCompleted(continuation);

        public void UnsafeOnCompleted(Action continuation) => ThreadPool.UnsafeQueueUserWorkItem(static next => next(), continuation, preferLocal: false);
    }
}
