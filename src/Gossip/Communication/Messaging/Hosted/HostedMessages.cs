using System.Diagnostics;

namespace Gossip.Messaging;

/// <summary>Passes the application's messages through the node's <see cref="IMessageHost"/>, if it has one.</summary>
internal sealed class HostedMessages
{
    private ActivitySource? _traceSource;
    private SendOptions? _sending;
    private RequestOptions? _requesting;

    /// <summary>Set before any handler is added.</summary>
    public IMessageHost? Host
    {
        get;
        set
        {
            field = value;
            _traceSource = value?.TraceSource;
            if (value?.DefaultTimeout is { Ticks: > 0 } timeout)
            {
                timeout = timeout < MessageLimits.MaxTimeout ? timeout : MessageLimits.MaxTimeout;
                _sending = new() { Timeout = timeout };
                _requesting = new() { Timeout = timeout };
            }
        }
    }

    /// <summary>Gets the options of a call, with the host's timeout if they set none.</summary>
    public SendOptions WithDefaults(int type, SendOptions? options)
    {
        if (_sending is null || !MessageTypeNumber.IsApplication(type))
        {
            return options ?? SendOptions.Default;
        }

        return options switch
        {
            null => _sending,
            { ChosenTimeout: null } => options with { Timeout = _sending.Timeout },
            _ => options,
        };
    }

    /// <inheritdoc cref="WithDefaults(int, SendOptions?)"/>
    public RequestOptions WithDefaults(int type, RequestOptions? options)
    {
        if (_requesting is null || !MessageTypeNumber.IsApplication(type))
        {
            return options ?? RequestOptions.Default;
        }

        return options switch
        {
            null => _requesting,
            { ChosenTimeout: null } => options with { Timeout = _requesting.Timeout },
            _ => options,
        };
    }

    public KeyValuePair<string, string>? CaptureContext(int type, string? topic = null) =>
        MessageTypeNumber.IsForApplication(type, topic) ? Host?.CaptureContext() : null;

    /// <summary>Gets the host's source of spans, if it has listeners and the type is the application's.</summary>
    public ActivitySource? FindTraceSource(int type) =>
        MessageTypeNumber.IsApplication(type) && _traceSource?.HasListeners() == true ? _traceSource : null;

    /// <summary>Gets the caller's span, if the host's own calls would continue its trace.</summary>
    public Activity? FindCallerSpan(int type) => FindTraceSource(type) is null ? null : Activity.Current;

    /// <summary>Whether a message needs headers for the caller's context or trace.</summary>
    public bool AddsHeaders(int type) => FindCallerSpan(type) is not null || CaptureContext(type).HasValue;

    /// <summary>Adds the trace of a message's own span, or else that of the caller's span.</summary>
    public IReadOnlyDictionary<string, string>? AddTrace(int type, Activity? span, IReadOnlyDictionary<string, string>? headers) =>
        GossipTracing.Inject(span ?? FindCallerSpan(type), headers);

    /// <summary>Runs the middleware and the handler. With a host, the middleware sees the sender's context.</summary>
    public ValueTask<MessagePayload> RunPipelineAsync(InboundPipeline pipeline, MessageHandler handler, MessageContext context, CancellationToken token) =>
        Host is { } host && context.IsForApplication
            ? RunInContextAsync(host, pipeline, handler, context, token)
            : pipeline.RunAsync(handler, context, token);

    /// <summary>Whether the messages of a type pass filters of the host, so that none may be handled on the thread that reads from the network.</summary>
    public bool HasFilters(int type) => MessageTypeNumber.IsApplication(type) && Host?.HasFilters == true;

    /// <summary>Gets the host if a send must pass its outgoing filters, and otherwise null.</summary>
    public IMessageHost? FindFilteringHost(int type, string? topic = null)
    {
        if (Host is not { } host || !MessageTypeNumber.IsForApplication(type, topic))
        {
            return null;
        }

        return host.HasOutgoingFilters || host.NamesSender ? host : null;
    }

    /// <summary>Wraps a message handler without a type. The host's filters get the context.</summary>
    public MessageHandler Wrap(Func<MessageContext, CancellationToken, ValueTask> handler) =>
        Wrap(handler, static context => context, (context, _, token) => handler(context, token));

    /// <summary>Wraps a request handler without a type. The host's filters get the context.</summary>
    public MessageHandler Wrap(Func<MessageContext, CancellationToken, ValueTask<MessagePayload>> handler) => Wrap(handler, new MessageHandler(handler));

    /// <inheritdoc cref="Wrap(Func{MessageContext, CancellationToken, ValueTask{MessagePayload}})"/>
    public MessageHandler Wrap(Delegate function, MessageHandler handler)
    {
        var filtered = FilteredHandler.Of<MessageContext, MessagePayload>(function, (context, _, token) => handler(context, token));
        return WrapInHost(handler, async (host, context, token) =>
        {
            var reply = await host.RunFilteredAsync(filtered, context, context, token).ConfigureAwait(false);
            return context.Verb == MessageVerb.Request ? FilteredHandler.Cast<MessagePayload>(reply, "result") : default;
        });
    }

    /// <summary>Wraps a message handler. <paramref name="function"/> is what the application has registered.</summary>
    public MessageHandler Wrap<T>(Delegate function, Func<MessageContext, T> read, Func<T, MessageContext, CancellationToken, ValueTask> handler)
    {
        var filtered = FilteredHandler.Of(function, handler);
        return WrapInHost(
            (context, token) => GossipMessaging.WithoutReply(handler(read(context), context, token)),
            async (host, context, token) =>
            {
                await host.RunFilteredAsync(filtered, read(context), context, token).ConfigureAwait(false);
                return default;
            });
    }

    /// <summary>Wraps a request handler.</summary>
    public MessageHandler Wrap<T, TReply>(
        Func<MessageContext, T> read, Func<T, MessageContext, CancellationToken, ValueTask<TReply>> handler, ReplyFormat<TReply> replies)
    {
        var filtered = FilteredHandler.Of(handler, handler);
        return WrapInHost(
            async (context, token) => replies.Encode(await handler(read(context), context, token).ConfigureAwait(false), context),
            async (host, context, token) =>
            {
                var reply = await host.RunFilteredAsync(filtered, read(context), context, token).ConfigureAwait(false);
                return replies.Encode(FilteredHandler.Cast<TReply>(reply, "result"), context);
            });
    }

    /// <summary>
    /// Runs the middleware, the host's filters and the handler of a stream. Unlike a message, a stream does not delay the host's stop, because it can stay open
    /// for any time.
    /// </summary>
    public ValueTask<MessagePayload> RunStreamAsync(InboundPipeline pipeline, FilteredHandler handler, MessageContext context, CancellationToken token)
    {
        return RunPipelineAsync(pipeline, RunAsync, context, token);

        async ValueTask<MessagePayload> RunAsync(MessageContext passed, CancellationToken passedToken)
        {
            var running = HasFilters(context.Type)
                ? Host!.RunFilteredAsync(handler, passed, passed, passedToken)
                : handler.InvokeAsync(passed, passed, passedToken);
            await running.ConfigureAwait(false);
            return default;
        }
    }

    /// <summary>Makes a handler run through <see cref="IMessageHost.RunAsync"/>. Called when the handler is added, so the middleware runs first.</summary>
    private MessageHandler WrapInHost(MessageHandler plain, Func<IMessageHost, MessageContext, CancellationToken, ValueTask<MessagePayload>> filtered)
    {
        if (Host is not { } host)
        {
            return plain;
        }

        MessageNext next = (context, token) => host.HasFilters ? filtered(host, context, token) : plain(context, token);
        return (context, token) => context.IsForApplication ? RunAsync(context, token) : plain(context, token);

        async ValueTask<MessagePayload> RunAsync(MessageContext context, CancellationToken token) =>
            await host.RunAsync(context, next, token).ConfigureAwait(false) ?? throw new AnswerException(Answer.Refused(Refusal.Stopping));
    }

    /// <summary>An async method, so that the sender's context ends with it.</summary>
    private static async ValueTask<MessagePayload> RunInContextAsync(
        IMessageHost host, InboundPipeline pipeline, MessageHandler handler, MessageContext context, CancellationToken token)
    {
        host.EnterMiddleware(context);
        return await pipeline.RunAsync(handler, context, token).ConfigureAwait(false);
    }
}
