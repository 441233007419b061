using System.ComponentModel;
using System.Runtime.CompilerServices;
using Gossip.Codecs;
using Gossip.Messaging;
using Gossip.Runtime;

namespace Gossip;

/// <inheritdoc cref="IGossipMessaging"/>
public sealed partial class GossipMessaging : IGossipMessaging
{
    /// <summary>
    /// The largest payload of a best-effort message or a publication, in bytes: 4 MiB minus room for headers and framing. Reliable messages, requests
    /// and replies can be larger, up to <see cref="MessagingOptions.MaxMessageBytes"/>.
    /// </summary>
    public const int MaxMessageSize = MessageLimits.MaxPayloadSize;

    private readonly MessageTypeRegistry _types;
    private readonly OutboundCalls _calls;
    private readonly FilteredCalls _filtered;

    internal GossipMessaging(INodeContext host, MessagingService service, MessageHostLink hostLink)
    {
        _types = service.Types;
        Service = service;
        HostLink = hostLink;
        _calls = new OutboundCalls(Service, host);
        _filtered = new FilteredCalls(_calls, host.Logger);
    }

    /// <summary>The connection to the node's <see cref="IMessageHost"/>. Not for applications.</summary>
    internal MessageHostLink HostLink { get; }

    internal MessagingService Service { get; }

    /// <summary>Gets the number that messages and requests of a type have, for middleware and for the methods that take a type number.</summary>
    /// <typeparam name="T">The type.</typeparam>
    /// <returns>The registered number, or that of the type's name.</returns>
    /// <exception cref="MessageTypeException">The type cannot be serialized.</exception>
    public int NumberOf<T>() => _types.NumberOf<T>();

    /// <summary>Encodes an object, for the methods that take a type number.</summary>
    /// <typeparam name="T">The type of the object.</typeparam>
    /// <param name="value">The object.</param>
    /// <returns>The payload. As a reply, it has the number of its type: see <see cref="MessagePayload.ReplyType"/>.</returns>
    /// <exception cref="MessageTypeException">The type cannot be serialized.</exception>
    /// <exception cref="PayloadException">The object cannot be encoded.</exception>
    public MessagePayload Payload<T>(T value)
    {
        var (type, payload) = _types.Encode(value);
        return payload.AsReply(type, headers: null);
    }

    /// <inheritdoc/>
    public ValueTask<SendResult> SendAsync<T>(Target target, T message, SendOptions? options = null, CancellationToken cancellationToken = default)
    {
        var (type, payload) = _types.Encode(message);
        return Service.Hosted.FindFilteringHost(type) is { } host
            ? _filtered.SendAsync(FilteredMessage.Of(host, message, payload, _types), target, type, options, cancellationToken)
            : _calls.SendCoreAsync(target, type, payload, options, cancellationToken);
    }

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public ValueTask<SendResult> SendAsync(
        Target target, int type, MessagePayload payload, SendOptions? options = null, CancellationToken cancellationToken = default) =>
        Service.Hosted.FindFilteringHost(MessageTypeNumber.CheckedOrNamed(type)) is { } host
            ? _filtered.SendAsync(FilteredMessage.Of(host, payload), target, type, options, cancellationToken)
            : _calls.SendCoreAsync(target, type, payload, options, cancellationToken);

    /// <inheritdoc/>
    public Task<TReply> RequestAsync<TRequest, TReply>(
        NodeId to, TRequest request, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        RequestOneAsync<TRequest, TReply>(Target.Node(to), request, options, cancellationToken);

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task<MessagePayload> RequestAsync(
        NodeId to, int type, MessagePayload payload, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        RequestByNumberAsync(Target.Node(to), type, payload, options, cancellationToken);

    /// <inheritdoc/>
    public bool TryPost<T>(NodeId to, T message)
    {
        using var buffer = PayloadBuffer.Rent(_types.MessageLimit.Bytes);
        var (type, payload) = _types.Borrow(message, buffer);
        if (Service.Hosted.FindFilteringHost(type) is { } host)
        {
            return _filtered.TryPost(FilteredMessage.Of(host, message, payload, _types), to, type);
        }

        return _calls.TryPostDirect(to, type, payload) ?? _calls.PostViaSend(to, type, payload.Copy());
    }

    /// <summary>Sends a payload with a type number to one node, and returns at once. Prefer <see cref="TryPost{T}"/>, which needs no type number.</summary>
    /// <param name="to">The recipient. A node never sends to itself.</param>
    /// <param name="type">The message type number, from <see cref="MessageTypeNumber.FirstLibrary"/> to <see cref="MessageTypeNumber.Max"/>.</param>
    /// <param name="payload">The content. Do not change its bytes afterwards.</param>
    /// <returns><inheritdoc cref="IGossipMessaging.TryPost" path="/returns/node()"/></returns>
    /// <remarks><inheritdoc cref="IGossipMessaging.TryPost" path="/remarks/node()"/></remarks>
    /// <exception cref="MessageTypeException">The type number is out of range.</exception>
    /// <exception cref="MessageTooLargeException">The payload exceeds <see cref="MessagingOptions.MaxMessageBytes"/>.</exception>
    /// <exception cref="GossipStoppedException">The node is stopping.</exception>
    /// <exception cref="GossipStateException">The node has not started, or has left the cluster.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public bool TryPost(NodeId to, int type, MessagePayload payload) => Service.Hosted.FindFilteringHost(MessageTypeNumber.CheckedOrNamed(type)) is { } host
        ? _filtered.TryPost(FilteredMessage.Of(host, payload), to, type)
        : _calls.TryPost(to, type, payload);

    /// <inheritdoc/>
    [OverloadResolutionPriority(-1)] // a first argument of `default` is a NodeId
    public Task<TReply> RequestAsync<TRequest, TReply>(
        Target target, TRequest request, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        RequestOneAsync<TRequest, TReply>(target, request, options, cancellationToken);

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [OverloadResolutionPriority(-1)]
    public async Task<MessagePayload> RequestAsync(
        Target target, int type, MessagePayload payload, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        await RequestByNumberAsync(target, type, payload, options, cancellationToken).ConfigureAwait(false);

    /// <inheritdoc/>
    public IAsyncEnumerable<GatheredReply<TReply>> RequestEachAsync<TRequest, TReply>(
        Target target, TRequest request, RequestOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(target);
        var replies = new ReplyFormat<TReply>(_types);
        var (type, payload) = _types.Encode(request);
        options = replies.Announce(payload, options);
        return Service.Hosted.FindFilteringHost(type) is { } host
            ? _filtered.GatherAsync(FilteredMessage.Of(host, request, payload, _types), target, type, replies.Decoder, options, cancellationToken)
            : _calls.GatherAsync(target, type, payload, replies.Decoder, options, cancellationToken);
    }

    /// <summary>
    /// Sends a request with a type number to all members of a target. Prefer <see cref="RequestEachAsync{TRequest, TReply}"/>, which needs no type number.
    /// </summary>
    /// <inheritdoc cref="IGossipMessaging.RequestEachAsync"/>
    /// <exception cref="MessageTypeException">The type number is out of range.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public IAsyncEnumerable<GatheredReply<MessagePayload>> RequestEachAsync(
        Target target, int type, MessagePayload payload, RequestOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(target);
        return Service.Hosted.FindFilteringHost(MessageTypeNumber.CheckedOrNamed(type)) is { } host
            ? _filtered.GatherAsync(FilteredMessage.Of(host, payload), target, type, static reply => reply, options, cancellationToken)
            : _calls.GatherAsync(target, type, payload, static reply => reply, options, cancellationToken);
    }

    /// <summary>
    /// Adds a middleware for all messages, requests and publications that the node sends, and for streams that it opens. Middleware runs in the order in
    /// which it was added.
    /// </summary>
    /// <param name="middleware">The middleware.</param>
    /// <remarks>While no middleware is registered, the pipeline allocates no memory.</remarks>
    /// <returns>
    /// A registration that removes the middleware when it is disposed. Messages that are already in the pipeline still pass through the middleware.
    /// </returns>
    public IDisposable UseOutbound(OutboundMiddleware middleware)
    {
        ArgumentNullException.ThrowIfNull(middleware);
        return Service.Outbound.Add(middleware);
    }

    private async Task<TReply> RequestOneAsync<TRequest, TReply>(Target to, TRequest request, RequestOptions? options, CancellationToken cancellationToken)
    {
        var replies = new ReplyFormat<TReply>(_types);
        var (type, payload) = _types.Encode(request);
        options = replies.Announce(payload, options);
        if (Service.Hosted.FindFilteringHost(type) is { } host)
        {
            var message = FilteredMessage.Of(host, request, payload, _types);
            return await _filtered.RequestAsync(message, to, type, replies.Decoder, options, cancellationToken).ConfigureAwait(false);
        }

        return replies.Decode(await _calls.RequestAnyAsync(to, type, payload, options, cancellationToken).ConfigureAwait(false));
    }

    private Task<MessagePayload> RequestByNumberAsync(
        Target to, int type, MessagePayload payload, RequestOptions? options, CancellationToken cancellationToken) =>
        Service.Hosted.FindFilteringHost(MessageTypeNumber.CheckedOrNamed(type)) is { } host
            ? _filtered.RequestAsync(FilteredMessage.Of(host, payload), to, type, static reply => reply, options, cancellationToken)
            : _calls.RequestAnyAsync(to, type, payload, options, cancellationToken);
}
