using System.ComponentModel;
using System.Diagnostics;
using Gossip.Messaging;

namespace Gossip;

/// <content>Handlers and middleware for received messages.</content>
public sealed partial class GossipMessaging
{
    /// <inheritdoc/>
    public IDisposable Handle<T>(Func<T, MessageContext, CancellationToken, ValueTask> handler, HandlerOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(handler);
        var method = DiagnosticMethodInfo.Create(handler);
        return HandleNamed($"{method?.DeclaringTypeName}.{method?.Name}", handler, options);
    }

    /// <summary>Registers a handler with the name that its failures show beside other handlers of the type.</summary>
    internal IDisposable HandleNamed<T>(string name, Func<T, MessageContext, CancellationToken, ValueTask> handler, HandlerOptions? options)
    {
        var run = Service.Hosted.Wrap(handler, static context => context.Read<T>(), handler);
        return Service.Handlers.Add(_types.NumberOf<T>(), MessageVerb.Message, new HandlerEntry(run, HandlerOptions.Validate(options)) { Name = name });
    }

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public IDisposable Handle(int type, Func<MessageContext, CancellationToken, ValueTask> handler, HandlerOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(handler);
        return Service.Handlers.Add(MessageTypeNumber.CheckedOrNamed(type), MessageVerb.Message, Service.Hosted.Wrap(handler), options);
    }

    /// <summary>
    /// Registers a handler for many small messages. The handler normally runs on the thread that reads from the network. It gets the reliable messages of each
    /// sender one at a time, in the order in which they were sent. Use <see cref="Handle{T}"/> unless you have measured that it is too slow.
    /// </summary>
    /// <typeparam name="T">The type of the messages. A struct without reference-type fields needs no allocation per message.</typeparam>
    /// <param name="handler">
    /// Receives a message and its sender. The handler must return within microseconds and never block, because it delays everything else on its connection. If
    /// it throws, or the message cannot be read as <typeparamref name="T"/>, the sender of a reliable message gets <see cref="SendOutcome.Failed"/>.
    /// </param>
    /// <returns>A registration that removes the handler when it is disposed. Disposal waits for running calls, at most for <c>StopTimeout</c>.</returns>
    /// <remarks>
    /// Calls for different senders can run at the same time, so state that they share needs a lock or atomic operations. Best-effort messages are handled on a
    /// pool thread, so their calls can overlap with calls for the same sender's reliable messages. Some reliable messages are handled on a pool thread, too,
    /// for example if they are compressed or middleware is registered. They keep their order, apart from the two exceptions in <see cref="MessageOrdering"/>.
    /// </remarks>
    /// <exception cref="MessageTypeException">The type cannot be serialized, or already has a message handler.</exception>
    [EditorBrowsable(EditorBrowsableState.Advanced)]
    public IDisposable HandleInline<T>(Action<T, NodeInstance> handler)
    {
        ArgumentNullException.ThrowIfNull(handler);
        return AddInline(
            handler,
            _types.NumberOf<T>(),
            static context => context.Read<T>(),
            handler,
            (sender, kind, payload) => handler(_types.Decode<T>(kind, payload), sender));
    }

    /// <summary>
    /// Registers a handler for many small messages, by type number. The handler normally runs on the thread that reads from the network. It gets the reliable
    /// messages of each sender one at a time, in the order in which they were sent. Prefer <see cref="HandleInline{T}"/>, which needs no type number.
    /// </summary>
    /// <param name="type">The message type number, from <see cref="MessageTypeNumber.FirstLibrary"/> to <see cref="MessageTypeNumber.Max"/>.</param>
    /// <param name="handler">
    /// Receives the bytes of a message (<see cref="MessagePayload.Encoded"/>) and its sender. The bytes are valid only until the handler returns. The handler
    /// must return within microseconds and never block, because it delays everything else on its connection. If it throws, the sender of a reliable message
    /// gets <see cref="SendOutcome.Failed"/>.
    /// </param>
    /// <returns>A registration that removes the handler when it is disposed. Disposal waits for running calls, at most for <c>StopTimeout</c>.</returns>
    /// <remarks><inheritdoc cref="HandleInline{T}(Action{T, NodeInstance})" path="/remarks/node()"/></remarks>
    /// <exception cref="MessageTypeException">The type number is out of range, or already has a message handler.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public IDisposable HandleInline(int type, Action<ReadOnlySpan<byte>, NodeInstance> handler)
    {
        ArgumentNullException.ThrowIfNull(handler);
        return AddInline(
            handler,
            MessageTypeNumber.CheckedOrNamed(type),
            static context => context,
            (context, sender) => handler(context.Payload.Encoded.Span, sender),
            (sender, kind, payload) => handler(BundleFormat.CommonOf(kind, payload), sender));
    }

    /// <summary>
    /// Registers a handler for many small requests, by type number. The handler normally runs on the thread that reads from the network, so it answers
    /// sooner, and also while the thread pool is busy. Calls can run at the same time, in no order.
    /// </summary>
    /// <param name="type">The message type number, from <see cref="MessageTypeNumber.FirstLibrary"/> to <see cref="MessageTypeNumber.Max"/>.</param>
    /// <param name="handler">
    /// Receives the bytes of a request and its sender, and returns the reply. The bytes are valid only until the handler returns. It must return within
    /// microseconds and never block. If it throws, or its reply exceeds 64 KiB, the sender gets a <see cref="RemoteHandlerException"/>.
    /// </param>
    /// <returns>A registration that removes the handler when it is disposed. Disposal waits for running calls, at most for <c>StopTimeout</c>.</returns>
    /// <exception cref="MessageTypeException">The type number is out of range, or already has a request handler.</exception>
    [EditorBrowsable(EditorBrowsableState.Advanced)]
    public IDisposable HandleRequestInline(int type, Func<ReadOnlySpan<byte>, NodeInstance, MessagePayload> handler)
    {
        const int MaxReplySize = 64 << 10; // a larger one could need parts, or hold up the connection
        ArgumentNullException.ThrowIfNull(handler);
        MessageHandler queued = (context, _) => new(Answer(context.Sender, context.Payload.Encoded.Span));
        var entry = Service.Hosted.HasFilters(type)
            ? new HandlerEntry(Service.Hosted.Wrap(handler, queued), HandlerOptions.Validate(null))
            : new HandlerEntry(queued, HandlerOptions.Validate(null)) { InlineRequest = Answer };
        return Service.Handlers.Add(MessageTypeNumber.CheckedOrNamed(type), MessageVerb.Request, entry);

        MessagePayload Answer(NodeInstance sender, ReadOnlySpan<byte> request) => handler(request, sender) is { Size: <= MaxReplySize } reply
            ? reply
            : throw new MessageTooLargeException("The reply of an inline handler can have at most 64 KiB. Use HandleRequest for larger ones.");
    }

    /// <summary>
    /// Registers both forms of an inline handler. The thread that reads from the network calls <paramref name="inline"/>. Messages that must be queued
    /// instead, for example for middleware, go to <paramref name="queued"/>.
    /// </summary>
    private IDisposable AddInline<T>(Delegate function, int type, Func<MessageContext, T> read, Action<T, NodeInstance> queued, InlineHandler inline)
    {
        var options = new HandlerOptions { Ordering = MessageOrdering.BySender };
        return Service.Hosted.HasFilters(type)
            ? Service.Handlers.Add(type, MessageVerb.Message, Service.Hosted.Wrap(function, read, Run), options)
            : Service.Handlers.Add(type, MessageVerb.Message, (context, token) => WithoutReply(Run(read(context), context, token)), options, inline);

        ValueTask Run(T message, MessageContext context, CancellationToken _)
        {
            queued(message, context.Sender);
            return default;
        }
    }

    /// <inheritdoc/>
    public IDisposable HandleRequest<TRequest, TReply>(
        Func<TRequest, MessageContext, CancellationToken, ValueTask<TReply>> handler, HandlerOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(handler);
        var run = Service.Hosted.Wrap(static context => context.Read<TRequest>(), handler, new ReplyFormat<TReply>(_types));
        return Service.Handlers.Add(_types.NumberOf<TRequest>(), MessageVerb.Request, run, options);
    }

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public IDisposable HandleRequest(int type, Func<MessageContext, CancellationToken, ValueTask<MessagePayload>> handler, HandlerOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(handler);
        return Service.Handlers.Add(MessageTypeNumber.CheckedOrNamed(type), MessageVerb.Request, Service.Hosted.Wrap(handler), options);
    }

    /// <summary>
    /// Adds a middleware for all received messages, requests, publications and streams. Middleware runs before the handler, in the order in which it was
    /// added.
    /// </summary>
    /// <param name="middleware">
    /// The middleware. It runs only for messages that have a handler. For a stream (<see cref="MessageVerb.Stream"/>), it runs for as long as the stream's
    /// handler does. If the middleware throws, the stream is aborted.
    /// </param>
    /// <returns>A registration that removes the middleware when it is disposed. Calls that have already started run to completion.</returns>
    public IDisposable Use(MessageMiddleware middleware)
    {
        ArgumentNullException.ThrowIfNull(middleware);
        return Service.Pipeline.Add(middleware);
    }

    internal static ValueTask<MessagePayload> WithoutReply(ValueTask running)
    {
        if (!running.IsCompletedSuccessfully)
        {
            return AwaitAsync(running);
        }

        running.GetAwaiter().GetResult(); // observes the result, so that a pooled source can be reused
        return default;

        static async ValueTask<MessagePayload> AwaitAsync(ValueTask running)
        {
            await running.ConfigureAwait(false);
            return default;
        }
    }
}
