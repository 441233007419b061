namespace Gossip;

/// <summary>A message, request or publication to send, or a stream to open. Middleware can pass on a changed copy.</summary>
public sealed record OutboundMessage
{
    /// <summary>
    /// The recipients. A request or stream has one node. A publication has <see cref="Gossip.Target.All"/>, and changes are ignored, because its
    /// topic determines the subscribers.
    /// </summary>
    public required Target Target { get; init; }

    /// <summary>The message type number.</summary>
    public required int Type { get; init; }

    /// <summary>The topic of a publication, else null. It can be changed only for a publication.</summary>
    public string? Topic { get; init; }

    /// <summary>The kind of the message. Changes are ignored.</summary>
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

    /// <summary>The outcomes of a message, else null.</summary>
    public SendResult? Result { get; }

    /// <summary>The reply to a request, else empty.</summary>
    public MessagePayload Reply { get; }

    /// <summary>The outcomes of a publication, else null.</summary>
    public PublishResult? Published { get; }

    /// <summary>The opened stream, else null.</summary>
    public GossipStream? Stream { get; }
}

/// <summary>Calls the next outbound middleware, or at the end sends the message.</summary>
/// <param name="message">The message or request.</param>
/// <param name="cancellationToken">The token of the caller.</param>
/// <returns>
/// The result. A failed request throws the exceptions of
/// <see cref="GossipMessaging.RequestAsync(NodeId, int, MessagePayload, RequestOptions?, CancellationToken)"/>.
/// </returns>
public delegate ValueTask<OutboundResult> OutboundNext(OutboundMessage message, CancellationToken cancellationToken);

/// <summary>
/// Runs before the node sends a message, request or publication, or opens a stream. It can inspect or change the message, return a result itself,
/// call <paramref name="next"/> several times, or throw an exception to the caller.
/// </summary>
/// <remarks>
/// It runs once for each member that is asked by
/// <see cref="GossipMessaging.RequestEachAsync(Target, int, MessagePayload, RequestOptions?, CancellationToken)"/>.
/// </remarks>
/// <param name="message">The message or request.</param>
/// <param name="next">The next middleware, or the sending.</param>
/// <param name="cancellationToken">The token of the caller.</param>
/// <returns>
/// The result, with the property for its kind: <see cref="OutboundResult.Result"/>, <see cref="OutboundResult.Reply"/>,
/// <see cref="OutboundResult.Published"/> or <see cref="OutboundResult.Stream"/>.
/// </returns>
public delegate ValueTask<OutboundResult> OutboundMiddleware(OutboundMessage message, OutboundNext next, CancellationToken cancellationToken);
