using Gossip.Runtime;

namespace Gossip.Topics;

/// <summary>
/// Runs work on the thread pool after the view has changed, once for all changes since its last start. The thread that reports a view also sends
/// probes, so it must not wait for a lock that is held while many subscriptions change.
/// </summary>
internal sealed class ViewChangeWorker(INodeContext host, Action work, CancellationToken stopped) : IThreadPoolWorkItem
{
    private bool _isQueued;

    public void OnViewChanged()
    {
        if (!stopped.IsCancellationRequested && !Interlocked.Exchange(ref _isQueued, true))
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        Interlocked.Exchange(ref _isQueued, false);
        try
        {
            work();
        }
        catch (Exception e)
        {
            host.Logger.FollowingFailed(e);
        }
    }
}
