using Microsoft.Extensions.Logging;

namespace Gossip.Messaging;

/// <summary>
/// Posts messages through the host's outgoing filters. A post cannot wait for a filter, so it is accepted while the filter awaits, and then waits for room
/// instead of being dropped. Thread-safe.
/// </summary>
internal sealed class FilteredPosts(OutboundCalls calls, ILogger logger)
{
    /// <summary>The size of the accepted posts that are not queued yet, from which further ones are refused.</summary>
    public const int MaxWaitingBytes = 8 * 1024 * 1024;

    /// <summary>The estimated memory of a post's call and tasks.</summary>
    private const int Overhead = 2048;

    private long _waitingBytes;

    public bool TryPost(FilteredMessage message, NodeId to, int type)
    {
        if (Volatile.Read(ref _waitingBytes) >= MaxWaitingBytes)
        {
            return false;
        }

        var post = new Post(calls, to, type);
        var posting = message.SendAsync(post.QueueAsync, CancellationToken.None);
        post.OnCallerReturns();
        if (posting.IsCompleted)
        {
            return posting.Result;
        }

        _ = FinishAsync(posting, post, type, message.Size + Overhead);
        return !post.IsRefused;
    }

    private async Task FinishAsync(ValueTask<bool> posting, Post post, int type, int bytes)
    {
        Interlocked.Add(ref _waitingBytes, bytes);
        try
        {
            if (!await posting.ConfigureAwait(false) && !post.IsRefused)
            {
                logger.FilteredPostFailed(MessageTypeNames.Describe(type), error: null);
            }
        }
        catch (Exception e)
        {
            logger.FilteredPostFailed(MessageTypeNames.Describe(type), e);
        }
        finally
        {
            Interlocked.Add(ref _waitingBytes, -bytes);
        }
    }

    private sealed class Post(OutboundCalls calls, NodeId to, int type)
    {
        private const int NoThread = 0;

        private volatile int _callingThread = Environment.CurrentManagedThreadId;

        /// <summary>Whether the queue was full while the caller could still learn that.</summary>
        public bool IsRefused { get; private set; }

        public void OnCallerReturns() => _callingThread = NoThread;

        public async ValueTask<bool> QueueAsync(MessagePayload payload)
        {
            var isQueued = calls.TryPost(to, type, payload);
            if (_callingThread == Environment.CurrentManagedThreadId)
            {
                IsRefused = !isQueued;
                return isQueued;
            }

            return isQueued || (await calls.SendCoreAsync(Target.Node(to), type, payload, null, CancellationToken.None).ConfigureAwait(false)).Succeeded;
        }
    }
}
