using System.ComponentModel;

namespace Gossip;

/// <summary>Sends messages and requests to members, and registers handlers for received ones. Thread-safe.</summary>
public interface IGossipMessaging
{
    /// <summary>Sends an object.</summary>
    /// <typeparam name="T">The type of the object.</typeparam>
    /// <param name="target">The recipients. <see cref="Target"/> says when the sender is one of them.</param>
    /// <param name="message">The object.</param>
    /// <param name="options">The delivery, timeout and other options. Default: reliable delivery with the default timeout.</param>
    /// <param name="cancellationToken">Stops retrying. Targets that already have the message may still handle it.</param>
    /// <returns>The outcome at each target. A failed delivery does not throw, so call <see cref="SendResult.EnsureHandled"/>.</returns>
    /// <exception cref="MessageTypeException">The type cannot be serialized, or the type number is out of range.</exception>
    /// <exception cref="PayloadException">The object cannot be encoded.</exception>
    /// <exception cref="MessageTooLargeException">
    /// The payload exceeds its limit (see <see cref="GossipMessaging.MaxMessageSize"/> and <see cref="MessagingOptions.MaxMessageBytes"/>), or the headers
    /// exceed their limits (32 headers, 4096 bytes), or Orleans' <c>RequestContext</c> exceeds 96 KiB.
    /// </exception>
    /// <exception cref="MemberUnreachableException">This Orleans client knows no silo, because it cannot read Orleans' membership.</exception>
    /// <exception cref="GossipStoppedException">The node is stopping.</exception>
    /// <exception cref="GossipStateException">The node has not started, or has left the cluster.</exception>
    /// <exception cref="ArgumentOutOfRangeException">The timeout is not positive, or exceeds one hour.</exception>
    ValueTask<SendResult> SendAsync<T>(Target target, T message, SendOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Sends a payload with a type number (see <see cref="MessageTypeNumber"/>). Prefer <see cref="SendAsync{T}"/>, which needs no type number.
    /// </summary>
    /// <inheritdoc cref="SendAsync{T}"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<SendResult> SendAsync(
        Target target, int type, MessagePayload payload, SendOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Sends an object to one node, and returns at once.</summary>
    /// <typeparam name="T">The type of the object.</typeparam>
    /// <param name="to">The recipient. A node never sends to itself.</param>
    /// <param name="message">The object.</param>
    /// <returns>
    /// True if the message was accepted for sending. False if nothing was sent, because the recipient is unknown, has left or is dead, or because a limit is
    /// reached. The limits are <see cref="MessagingOptions.MaxPending"/>, the recipient's flow-control window, and 64 MiB of unsent or unacknowledged data for
    /// each recipient. Use <c>SendAsync</c> to wait for queue space, or to learn the reason.
    /// </returns>
    /// <remarks>
    /// An accepted message is retried until the recipient acknowledges it, until the default timeout, and is handled at most once. Handlers with an
    /// <see cref="HandlerOptions.Ordering"/> get messages in the order in which <c>TryPost</c> and <c>SendAsync</c> were called. However, later messages can
    /// overtake a message that is above 4 MiB, or that an asynchronous outbound middleware delays. The caller never learns whether a message was handled.
    /// </remarks>
    /// <exception cref="MessageTypeException">The type cannot be serialized.</exception>
    /// <exception cref="PayloadException">The object cannot be encoded.</exception>
    /// <exception cref="MessageTooLargeException">The payload exceeds <see cref="MessagingOptions.MaxMessageBytes"/>.</exception>
    /// <exception cref="GossipStoppedException">The node is stopping.</exception>
    /// <exception cref="GossipStateException">The node has not started, or has left the cluster.</exception>
    bool TryPost<T>(NodeId to, T message);

    /// <summary>Sends a request to a member and waits for the reply.</summary>
    /// <typeparam name="TRequest">The type of the request.</typeparam>
    /// <typeparam name="TReply">The type of the reply, which may be null, or <see cref="MessageReply"/> for any.</typeparam>
    /// <param name="to">The member. A node cannot send a request to itself.</param>
    /// <param name="request">The request.</param>
    /// <param name="options">The timeout and other options. See <see cref="RequestOptions.Timeout"/> for the default.</param>
    /// <param name="cancellationToken">Cancels the request and the token of the remote handler.</param>
    /// <returns>The reply.</returns>
    /// <exception cref="RemoteHandlerException">The handler threw.</exception>
    /// <exception cref="NoHandlerException">The member has no handler for this type of request.</exception>
    /// <exception cref="RequestRefusedException">
    /// One of the two nodes is overloaded or stopping, or the request or its reply cannot be read. Also thrown if the member has restarted and is known not to
    /// have handled the request.
    /// </exception>
    /// <exception cref="RequestTimeoutException">No reply arrived within the timeout.</exception>
    /// <exception cref="MemberUnreachableException">The member is unknown or could not be reached, or it has left, died or restarted.</exception>
    /// <exception cref="MessageTypeException">A type cannot be serialized, or the type number is out of range.</exception>
    /// <exception cref="PayloadException">The request cannot be encoded, or the reply has another type or cannot be read.</exception>
    /// <exception cref="MessageTooLargeException">
    /// The payload exceeds <see cref="MessagingOptions.MaxMessageBytes"/>, or the headers exceed their limits (32 headers, 4096 bytes).
    /// </exception>
    /// <exception cref="GossipStoppedException">The node is stopping.</exception>
    /// <exception cref="GossipStateException">The node has not started, or has left the cluster.</exception>
    /// <exception cref="ArgumentOutOfRangeException">The timeout is not positive, or exceeds one hour.</exception>
    Task<TReply> RequestAsync<TRequest, TReply>(NodeId to, TRequest request, RequestOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Sends a request with a type number (see <see cref="MessageTypeNumber"/>) to a member, and waits for the reply. Prefer
    /// <see cref="RequestAsync{TRequest, TReply}(NodeId, TRequest, RequestOptions?, CancellationToken)"/>, which needs no type number.
    /// </summary>
    /// <inheritdoc cref="RequestAsync{TRequest, TReply}(NodeId, TRequest, RequestOptions?, CancellationToken)"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<MessagePayload> RequestAsync(
        NodeId to, int type, MessagePayload payload, RequestOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Sends a request to one member of a target, and waits for the reply. If several members match, one is chosen at random.</summary>
    /// <inheritdoc cref="RequestAsync{TRequest, TReply}(NodeId, TRequest, RequestOptions?, CancellationToken)"/>
    /// <exception cref="MemberUnreachableException">No other member matches the target, or the chosen member cannot be reached.</exception>
    Task<TReply> RequestAsync<TRequest, TReply>(Target target, TRequest request, RequestOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Sends a request with a type number to one member of a target, and waits for the reply. If several match, one is chosen at random. Prefer
    /// <see cref="RequestAsync{TRequest, TReply}(Target, TRequest, RequestOptions?, CancellationToken)"/>, which needs no type number.
    /// </summary>
    /// <inheritdoc cref="RequestAsync(NodeId, int, MessagePayload, RequestOptions?, CancellationToken)"/>
    /// <exception cref="MemberUnreachableException">No other member matches the target, or the chosen member cannot be reached.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<MessagePayload> RequestAsync(
        Target target, int type, MessagePayload payload, RequestOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Sends a request to all members of a target, and returns each reply as it arrives. The members are chosen when the enumeration begins. Each member
    /// yields exactly one result, a reply or an error, within <see cref="RequestOptions.Timeout"/>.
    /// </summary>
    /// <remarks>Ending the enumeration early cancels the remaining requests and the tokens of their handlers.</remarks>
    /// <typeparam name="TRequest">The type of the request.</typeparam>
    /// <typeparam name="TReply">The type of a reply, which may be null, or <see cref="MessageReply"/> for any.</typeparam>
    /// <param name="target">The recipients. <see cref="Target"/> says when the sender is one of them.</param>
    /// <param name="request">The request.</param>
    /// <param name="options">The timeout and other options. See <see cref="RequestOptions.Timeout"/> for the default.</param>
    /// <param name="cancellationToken">Cancels the requests that are not answered yet.</param>
    /// <returns>The replies and errors, in the order in which they arrive.</returns>
    /// <exception cref="MessageTypeException">A type cannot be serialized.</exception>
    /// <exception cref="PayloadException">The request cannot be encoded.</exception>
    /// <exception cref="GossipStoppedException">The node is stopping. Thrown when the enumeration begins.</exception>
    /// <exception cref="GossipStateException">The node has not started, or has left the cluster. Thrown when the enumeration begins.</exception>
    /// <exception cref="ArgumentOutOfRangeException">The timeout is not positive, or exceeds one hour. Thrown during the enumeration.</exception>
    IAsyncEnumerable<GatheredReply<TReply>> RequestEachAsync<TRequest, TReply>(
        Target target, TRequest request, RequestOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Registers a handler for the messages of a type. This is the usual way to receive messages.</summary>
    /// <typeparam name="T">The type of the messages.</typeparam>
    /// <param name="handler">
    /// Handles a message. Many calls can run at the same time. The cancellation token fires when the node stops. If the handler throws, or the message cannot
    /// be read as <typeparamref name="T"/>, the sender of a reliable message gets <see cref="SendOutcome.Failed"/>.
    /// </param>
    /// <param name="options">The concurrency and order of the handler. Default: many messages at the same time, in no order.</param>
    /// <returns>A registration that removes the handler when it is disposed. Disposal waits for running calls, at most for <c>StopTimeout</c>.</returns>
    /// <remarks>
    /// A type can have several handlers, which all run. If the type that a message was sent as has none, the handlers of the message's own type, its base
    /// types and its interfaces get it.
    /// </remarks>
    /// <exception cref="MessageTypeException">The type cannot be serialized, or has an inline handler or one by number.</exception>
    /// <exception cref="ArgumentOutOfRangeException"><see cref="HandlerOptions.MaxConcurrency"/> is less than 1.</exception>
    IDisposable Handle<T>(Func<T, MessageContext, CancellationToken, ValueTask> handler, HandlerOptions? options = null);

    /// <summary>
    /// Registers a handler for the messages with a type number, which have no .NET type. Prefer <see cref="Handle{T}"/>, which needs no type number.
    /// </summary>
    /// <param name="type">The message type number, from <see cref="MessageTypeNumber.FirstLibrary"/> to <see cref="MessageTypeNumber.Max"/>.</param>
    /// <param name="handler">
    /// Handles a message. Many calls can run at the same time. The cancellation token fires when the node stops. If the handler throws, the sender of a
    /// reliable message gets <see cref="SendOutcome.Failed"/>.
    /// </param>
    /// <param name="options">The concurrency and order of the handler. Default: many messages at the same time, in no order.</param>
    /// <returns>A registration that removes the handler when it is disposed. Disposal waits for running calls, at most for <c>StopTimeout</c>.</returns>
    /// <exception cref="MessageTypeException">The type number is out of range, or already has a message handler.</exception>
    /// <exception cref="ArgumentOutOfRangeException"><see cref="HandlerOptions.MaxConcurrency"/> is less than 1.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    IDisposable Handle(int type, Func<MessageContext, CancellationToken, ValueTask> handler, HandlerOptions? options = null);

    /// <summary>Registers a handler for the requests of a type.</summary>
    /// <typeparam name="TRequest">The type of the requests.</typeparam>
    /// <typeparam name="TReply">The type of a reply, which may be null, or <see cref="MessageReply"/> for any.</typeparam>
    /// <param name="handler">
    /// Returns the reply to a request. Many calls can run at the same time. The cancellation token fires when the request is cancelled or times out, or when
    /// the node stops. If the handler throws, the sender gets a <see cref="RemoteHandlerException"/>.
    /// </param>
    /// <param name="options">The concurrency and order of the handler. Default: many requests at the same time, in no order.</param>
    /// <returns>A registration that removes the handler when it is disposed. Disposal waits for running calls, at most for <c>StopTimeout</c>.</returns>
    /// <exception cref="MessageTypeException">A type cannot be serialized, or the type of the request already has a request handler.</exception>
    /// <exception cref="ArgumentOutOfRangeException"><see cref="HandlerOptions.MaxConcurrency"/> is less than 1.</exception>
    IDisposable HandleRequest<TRequest, TReply>(Func<TRequest, MessageContext, CancellationToken, ValueTask<TReply>> handler, HandlerOptions? options = null);

    /// <summary>
    /// Registers a handler for the requests with a type number (see <see cref="MessageTypeNumber"/>). Prefer <see cref="HandleRequest{TRequest, TReply}"/>,
    /// which needs no type number.
    /// </summary>
    /// <inheritdoc cref="HandleRequest{TRequest, TReply}"/>
    /// <exception cref="MessageTypeException">The type number is out of range, or already has a request handler.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    IDisposable HandleRequest(int type, Func<MessageContext, CancellationToken, ValueTask<MessagePayload>> handler, HandlerOptions? options = null);
}

/// <summary>Shorter forms of the methods of <see cref="IGossipMessaging"/>. They call the interface, so they also work on a mock.</summary>
public static class GossipMessagingExtensions
{
    /// <inheritdoc cref="IGossipMessaging.SendAsync{T}"/>
    public static ValueTask<SendResult> SendAsync<T>(this IGossipMessaging messages, Target target, T message, CancellationToken cancellationToken) =>
        messages.SendAsync(target, message, options: null, cancellationToken);

    /// <inheritdoc cref="IGossipMessaging.SendAsync(Target, int, MessagePayload, SendOptions?, CancellationToken)"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static ValueTask<SendResult> SendAsync(
        this IGossipMessaging messages, Target target, int type, MessagePayload payload, CancellationToken cancellationToken) =>
        messages.SendAsync(target, type, payload, options: null, cancellationToken);

    /// <inheritdoc cref="IGossipMessaging.RequestAsync{TRequest, TReply}(NodeId, TRequest, RequestOptions?, CancellationToken)"/>
    public static Task<TReply> RequestAsync<TRequest, TReply>(
        this IGossipMessaging messages, NodeId to, TRequest request, CancellationToken cancellationToken) =>
        messages.RequestAsync<TRequest, TReply>(to, request, options: null, cancellationToken);

    /// <inheritdoc cref="IGossipMessaging.RequestAsync(NodeId, int, MessagePayload, RequestOptions?, CancellationToken)"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Task<MessagePayload> RequestAsync(
        this IGossipMessaging messages, NodeId to, int type, MessagePayload payload, CancellationToken cancellationToken) =>
        messages.RequestAsync(to, type, payload, options: null, cancellationToken);

    /// <inheritdoc cref="IGossipMessaging.RequestAsync{TRequest, TReply}(Target, TRequest, RequestOptions?, CancellationToken)"/>
    public static Task<TReply> RequestAsync<TRequest, TReply>(
        this IGossipMessaging messages, Target target, TRequest request, CancellationToken cancellationToken) =>
        messages.RequestAsync<TRequest, TReply>(target, request, options: null, cancellationToken);

    /// <inheritdoc cref="IGossipMessaging.RequestAsync(Target, int, MessagePayload, RequestOptions?, CancellationToken)"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Task<MessagePayload> RequestAsync(
        this IGossipMessaging messages, Target target, int type, MessagePayload payload, CancellationToken cancellationToken) =>
        messages.RequestAsync(target, type, payload, options: null, cancellationToken);

    /// <inheritdoc cref="IGossipMessaging.RequestEachAsync"/>
    public static IAsyncEnumerable<GatheredReply<TReply>> RequestEachAsync<TRequest, TReply>(
        this IGossipMessaging messages, Target target, TRequest request, CancellationToken cancellationToken) =>
        messages.RequestEachAsync<TRequest, TReply>(target, request, options: null, cancellationToken);
}
