using System.Diagnostics.CodeAnalysis;

namespace Gossip.Primitives;

/// <summary>
/// The library's own threads, shared by all nodes of the process. Work that keeps a node alive runs here, because the application can fill the thread pool
/// with items that block. No item waits for another one to end: if all threads are busy, a new one starts. An idle process keeps one thread.
/// </summary>
internal static class DedicatedThreadPool
{
    /// <summary>How long a thread waits for work before it ends.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(10);

    private static readonly Lock Gate = new();
    private static readonly Queue<IThreadPoolWorkItem> Items = [];

    /// <summary>The signals of the waiting threads. The last one is woken first, so that surplus threads reach their timeout.</summary>
    private static readonly List<ManualResetEventSlim> Idle = [];

    /// <summary>
    /// Whether a thread has been woken or started, and has not looked for an item yet. That thread summons the next one, so a burst of short items needs few
    /// threads.
    /// </summary>
    private static bool _isThreadComing;

    /// <summary>Occurs for an exception that no node's guard has caught. It can belong to any node that uses these threads.</summary>
    [SuppressMessage("Design", "MA0046", Justification = "An internal event without a sender.")]
    public static event Action<Exception>? Failed;

    public static void OnFailed(Exception error) => Failed?.Invoke(error);

    /// <summary>Runs an item on the calling thread, which an exception must not end.</summary>
    public static void Run(IThreadPoolWorkItem item)
    {
        try
        {
            item.Execute();
        }
        catch (Exception e)
        {
            OnFailed(e);
        }
    }

    public static void Queue(IThreadPoolWorkItem item)
    {
        lock (Gate)
        {
            Items.Enqueue(item);
        }

        Summon();
    }

    private static void Summon()
    {
        ManualResetEventSlim? idle = null;
        lock (Gate)
        {
            if (_isThreadComing || Items.Count == 0)
            {
                return;
            }

            _isThreadComing = true;
            if (Idle.Count > 0)
            {
                idle = Idle[^1];
                Idle.RemoveAt(Idle.Count - 1);
            }
        }

        if (idle is not null)
        {
            idle.Set();
            return;
        }

        try
        {
            new Thread(Work) { IsBackground = true, Name = "gossip worker" }.UnsafeStart();
        }
        catch (Exception e) when (e is OutOfMemoryException or ThreadStartException)
        {
            // The process is out of threads or descriptors. The next thread that finishes an item takes this one.
            lock (Gate)
            {
                _isThreadComing = false;
            }
        }
    }

    private static void Work()
    {
        using var signal = new ManualResetEventSlim(initialState: false, spinCount: 0); // spinning would cost an idle node processor time
        do
        {
            for (var isSummoned = true; TryRunItem(isSummoned, signal); isSummoned = false)
            {
                // Until the queue is empty.
            }
        }
        while (WaitUntilSummoned(signal));
    }

    /// <summary>Runs the next item. If there is none, lists this thread as idle.</summary>
    private static bool TryRunItem(bool isSummoned, ManualResetEventSlim signal)
    {
        IThreadPoolWorkItem? item;
        lock (Gate)
        {
            _isThreadComing &= !isSummoned;
            if (!Items.TryDequeue(out item))
            {
                signal.Reset();
                Idle.Add(signal);
                return false;
            }
        }

        Summon();
        Run(item);
        return true;
    }

    /// <summary>Returns false if this thread is surplus and should end.</summary>
    private static bool WaitUntilSummoned(ManualResetEventSlim signal)
    {
        if (!signal.Wait(IdleTimeout))
        {
            lock (Gate)
            {
                if (Idle.Count > 1 && Idle.Remove(signal))
                {
                    return false;
                }
            }

            signal.Wait();
        }

        return true;
    }
}

/// <summary>An action as a work item.</summary>
internal sealed class WorkItem(Action action) : IThreadPoolWorkItem
{
    public void Execute() => action();
}
