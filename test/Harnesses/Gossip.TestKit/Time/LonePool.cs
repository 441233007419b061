using System.Runtime.CompilerServices;

namespace Gossip.Tests;

/// <summary>
/// Limits the thread pool to a single thread. Whole nodes run on the pool, so their work then has a fixed order, and the seed determines the run. The
/// limit applies to the whole process, which must do nothing else meanwhile.
/// </summary>
internal static class LonePool
{
    /// <summary>Whether no work is left at this moment of the simulated time. Must be called on the pool's thread.</summary>
    public static bool IsQuiet => ThreadPool.PendingWorkItemCount == 0;

    public static void Demand()
    {
        if (!ThreadPool.SetMinThreads(1, 1) || !ThreadPool.SetMaxThreads(1, 1))
        {
            throw new PlatformNotSupportedException("The thread pool cannot be limited to one thread.");
        }
    }

    /// <summary>Completes when the pool is quiet. Two such waits would keep each other busy.</summary>
    public static async ValueTask WhenQuiet()
    {
        while (!IsQuiet)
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
