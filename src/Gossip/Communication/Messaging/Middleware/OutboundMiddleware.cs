namespace Gossip;

/// <summary>A message, request or publication to send, or a stream to open. Middleware can pass on a changed copy.</summary>
public sealed record OutboundMessage
{
    /// <summary>
    /// The recipients. For a request to a member or a stream, this is a single node. With a topic, it is <see cref="Gossip.Target.All"/>, and changing it has
    /// no effect, because the topic determines the subscribers.
    /// </summary>
    public required Target Target { get; init; }

    /// <summary>The message type number.</summary>
    public required int Type { get; init; }

    /// <summary>The topic of a publication or of a request to a topic, otherwise null. Changing it has an effect only on those.</summary>
    public string? Topic { get; init; }

    /// <summary>The kind of the message. Changing it has no effect.</summary>
    public required MessageVerb Verb { get; init; }

    /// <summary>The content. Empty for a stream.</summary>
    public required MessagePayload Payload { get; init; }

    /// <summary>The headers, or null. The limits of <see cref="SendOptions.Headers"/> are checked after the last middleware.</summary>
    public IReadOnlyDictionary<string, string>? Headers { get; init; }

    /// <summary>The delivery guarantee. Requests and streams are always <see cref="Gossip.Delivery.Reliable"/>.</summary>
    public required Delivery Delivery { get; init; }

    /// <summary>The timeout.</summary>
    public required TimeSpan Timeout { get; init; }
}

/// <summary>The result of a message, request, publication or stream that the node sent or opened.</summary>
public readonly record struct OutboundResult
{
    /// <summary>Creates the result of a message.</summary>
    /// <param name="result">The outcome at each target.</param>
    public OutboundResult(SendResult result) => Result = result;

    /// <summary>Creates the result of a request.</summary>
    /// <param name="reply">The content of the reply.</param>
    public OutboundResult(MessagePayload reply) => Reply = reply;

    /// <summary>Creates the result of a publication.</summary>
    /// <param name="published">The outcome at each subscriber.</param>
    public OutboundResult(PublishResult published) => Published = published;

    /// <summary>Creates the result of a stream.</summary>
    /// <param name="stream">The open stream.</param>
    public OutboundResult(GossipStream stream) => Stream = stream;

    /// <summary>The outcome at each target of a message. Null for other kinds of result.</summary>
    public SendResult? Result { get; }

    /// <summary>The reply to a request. Empty for other kinds of result.</summary>
    public MessagePayload Reply { get; }

    /// <summary>The outcome at each subscriber of a publication. Null for other kinds of result.</summary>
    public PublishResult? Published { get; }

    /// <summary>The opened stream. Null for other kinds of result.</summary>
    public GossipStream? Stream { get; }
}

/// <summary>Calls the next outbound middleware, or sends the message if there is no more middleware.</summary>
/// <param name="message">The message or request.</param>
/// <param name="cancellationToken">The caller's cancellation token.</param>
/// <returns>
/// The result. A failed request throws the same exceptions as
/// <see cref="GossipMessaging.RequestAsync(NodeId, int, MessagePayload, RequestOptions?, CancellationToken)"/>.
/// </returns>
public delegate ValueTask<OutboundResult> OutboundNext(OutboundMessage message, CancellationToken cancellationToken);

/// <summary>
/// Runs before the node sends a message, request or publication, or opens a stream. It can inspect or change the message, return a result itself,
/// call <paramref name="next"/> several times, or throw an exception to the caller.
/// </summary>
/// <remarks>
/// For <see cref="GossipMessaging.RequestEachAsync(Target, int, MessagePayload, RequestOptions?, CancellationToken)"/>, the middleware runs once for
/// each member that is asked.
/// </remarks>
/// <param name="message">The message or request.</param>
/// <param name="next">Calls the next middleware, or sends the message if there is no more middleware.</param>
/// <param name="cancellationToken">The caller's cancellation token.</param>
/// <returns>
/// The result. The property that matches the kind of message must be set: <see cref="OutboundResult.Result"/>, <see cref="OutboundResult.Reply"/>,
/// <see cref="OutboundResult.Published"/> or <see cref="OutboundResult.Stream"/>.
/// </returns>
public delegate ValueTask<OutboundResult> OutboundMiddleware(OutboundMessage message, OutboundNext next, CancellationToken cancellationToken);
