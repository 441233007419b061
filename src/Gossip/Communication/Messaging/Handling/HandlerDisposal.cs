namespace Gossip.Messaging;

/// <summary>Ends a handler or a subscription once. Each further <c>DisposeAsync</c> completes when the first disposal does. Thread-safe.</summary>
internal sealed class HandlerDisposal
{
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _hasBegun;

    public void Run(Action dispose)
    {
        if (Interlocked.Exchange(ref _hasBegun, true))
        {
            return;
        }

        try
        {
            dispose();
        }
        finally
        {
            _ended.SetResult();
        }
    }

    /// <summary>A handler, or a grain that it may await, does not wait for an earlier disposal. That disposal may be waiting for the handler.</summary>
    public async ValueTask RunAsync(Func<Task> dispose, bool isInStreamHandler = false)
    {
        if (Interlocked.Exchange(ref _hasBegun, true))
        {
            var isInHandler = isInStreamHandler || HandlerCall.Current is not null || HandlerInvocation.IsInInlineHandler;
            var isInGrain = TaskScheduler.Current != TaskScheduler.Default;
            if (!isInHandler && !isInGrain)
            {
                await _ended.Task.ConfigureAwait(false);
            }

            return;
        }

        try
        {
            await dispose().ConfigureAwait(false);
        }
        finally
        {
            _ended.SetResult();
        }
    }
}
