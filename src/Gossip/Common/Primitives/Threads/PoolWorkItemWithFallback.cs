using System.Collections.Concurrent;

namespace Gossip.Primitives;

/// <summary>
/// An item that the thread pool may run, and that a worker runs if the pool has not begun it within 20 ms. A busy node's pool threads are awake, while a
/// worker must be woken first. In measurements, always using workers cost locks a tenth to a quarter of their rate.
/// </summary>
internal sealed class PoolWorkItemWithFallback : IThreadPoolWorkItem
{
    private static readonly TimeSpan WithdrawalDelay = TimeSpan.FromMilliseconds(20);
    private static readonly ConcurrentQueue<PoolWorkItemWithFallback> Open = new();
    private static readonly WorkItem Withdrawal = new(WithdrawAll);
    private static int _isWithdrawalDue;

    private IThreadPoolWorkItem? _item;

    private PoolWorkItemWithFallback(IThreadPoolWorkItem item) => _item = item;

    /// <summary>Offers an item if the pool seems to be prompt: it runs the caller, and has no backlog.</summary>
    public static bool TryMake(IThreadPoolWorkItem item)
    {
        if (!Thread.CurrentThread.IsThreadPoolThread || ThreadPool.PendingWorkItemCount > Environment.ProcessorCount)
        {
            return false;
        }

        var offer = new PoolWorkItemWithFallback(item);
        ThreadPool.UnsafeQueueUserWorkItem(offer, preferLocal: false);
        Open.Enqueue(offer);
        if (Interlocked.Exchange(ref _isWithdrawalDue, 1) == 0)
        {
            EventLoop.SetAlarm(Withdrawal, WithdrawalDelay);
        }

        return true;
    }

    public void Execute()
    {
        if (Interlocked.Exchange(ref _item, null) is { } item)
        {
            DedicatedThreadPool.Run(item);
        }
    }

    private static void WithdrawAll()
    {
        Interlocked.Exchange(ref _isWithdrawalDue, 0); // later offers set the alarm again
        for (var count = Open.Count; count > 0 && Open.TryDequeue(out var offer); count--)
        {
            if (Interlocked.Exchange(ref offer._item, null) is { } item)
            {
                DedicatedThreadPool.Queue(item);
            }
        }
    }
}
