namespace Gossip;

/// <content>Fire-and-forget messages.</content>
public sealed partial class GossipMessaging
{
    private static readonly SendOptions PostOptions = new() { WhenFull = QueueFullMode.Fail };

    /// <inheritdoc/>
    public bool TryPost<T>(NodeId to, T message)
    {
        var (type, payload) = _types.EncodePooled(message, out var buffer);
        try
        {
            return TryPostDirect(to, type, payload) ?? PostViaSend(to, type, payload.Copy());
        }
        finally
        {
            MessagePayload.Return(buffer);
        }
    }

    /// <summary>Sends a payload with a type number to one node, and returns at once.</summary>
    /// <param name="to">The recipient. A node never sends to itself.</param>
    /// <param name="type">The message type number, from <see cref="MessageTypeNumber.FirstLibrary"/> to <see cref="MessageTypeNumber.Max"/>.</param>
    /// <param name="payload">The content. Do not change its bytes afterwards.</param>
    /// <returns><inheritdoc cref="IGossipMessaging.TryPost" path="/returns/node()"/></returns>
    /// <remarks><inheritdoc cref="IGossipMessaging.TryPost" path="/remarks/node()"/></remarks>
    /// <exception cref="MessageTypeException">The type number is out of range.</exception>
    /// <exception cref="MessageTooLargeException">The payload exceeds <see cref="MessagingOptions.MaxMessageBytes"/>.</exception>
    /// <exception cref="GossipStoppedException">The node is stopping.</exception>
    /// <exception cref="GossipStateException">The node has not started, or has left the cluster.</exception>
    public bool TryPost(NodeId to, int type, MessagePayload payload) =>
        TryPostDirect(to, MessageTypeNumber.Checked(type), payload) ?? PostViaSend(to, type, payload);

    /// <summary>
    /// Queues a message without waiting. Returns false when the queue is full. Returns null when the message must go through <c>SendAsync</c>, because of
    /// middleware, metrics, tracing, its size or its target.
    /// </summary>
    private bool? TryPostDirect(NodeId to, int type, in MessagePayload payload)
    {
        ThrowIfStopping();
        return _sender.TryPost(to, type, payload, PostOptions, hasMiddlewareOrMetrics: !_outbound.IsEmpty || Counters.Instruments is { IsEnabled: true });
    }

    private bool PostViaSend(NodeId to, int type, MessagePayload payload)
    {
        var sending = SendCoreAsync(Target.Node(to), type, payload, PostOptions, CancellationToken.None).AsTask();
        if (sending.IsCompleted)
        {
            return sending.GetAwaiter().GetResult().Succeeded;
        }

        _ = sending.ContinueWith(static task => _ = task.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
        return true;
    }
}
