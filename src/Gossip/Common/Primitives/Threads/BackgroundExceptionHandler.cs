using System.Collections.Concurrent;

namespace Gossip.Primitives;

/// <summary>Receives the exceptions of a node's background work, which has no caller. .NET would end the process for them, or hide them in a task.</summary>
/// <param name="onStepFailed">Gets the exception of a timer or a work item. The state that it has left is unknown.</param>
/// <param name="onLoopFailed">Gets the exception that has ended a loop.</param>
/// <param name="onCallbackFailed">Gets the exception of a callback on a token. All other callbacks have run.</param>
internal sealed class BackgroundExceptionHandler(Action<Exception> onStepFailed, Action<Exception> onLoopFailed, Action<Exception> onCallbackFailed)
    : IThreadPoolWorkItem
{
    private readonly ConcurrentQueue<IThreadPoolWorkItem> _deferred = new();

    public void OnStepFailed(Exception error) => onStepFailed(error);

    public void OnCallbackFailed(Exception error) => onCallbackFailed(error);

    /// <summary>Runs work on the thread pool. The pool gets this object once for each item, because a wrapper would be an allocation for each.</summary>
    public void Defer(IThreadPoolWorkItem work)
    {
        _deferred.Enqueue(work);
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    /// <summary>Reports the exception of a loop that is awaited only when the node stops. Returns the same task.</summary>
    public Task Watch(Task loop)
    {
        _ = loop.ContinueWith(
            failed => onLoopFailed(failed.Exception!.InnerException!),
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
        return loop;
    }

    /// <summary>Cancels a token that reaches the application. A callback that throws must not abort the caller, which is closing the node.</summary>
    public async Task CancelAsync(CancellationTokenSource source)
    {
        try
        {
            await source.CancelAsync().ConfigureAwait(false);
        }
        catch (AggregateException e)
        {
            onCallbackFailed(e);
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        try
        {
            if (_deferred.TryDequeue(out var work))
            {
                work.Execute();
            }
        }
        catch (Exception e)
        {
            onStepFailed(e);
        }
    }
}
