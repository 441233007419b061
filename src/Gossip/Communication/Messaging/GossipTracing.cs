using System.Diagnostics;
using Gossip.Primitives;
using Microsoft.Extensions.Logging;

namespace Gossip.Messaging;

/// <summary>
/// The activity source <c>Gossip</c>. It creates a span for each send, request and handler. The trace context in the message's headers links these spans
/// across nodes. Without a listener, here or at <see cref="IMessageHost.TraceSource"/>, no span is created and no header is added.
/// </summary>
internal static class GossipTracing
{
    public const string SourceName = "Gossip";

    private const string NamePrefix = SourceName + ".";
    private const string Baggage = "baggage";

    /// <summary>The number of headers that W3C trace context and baggage need.</summary>
    private const int ContextHeaders = 3;

    private static readonly ActivitySource Source = new(SourceName);
    private static readonly TimeSpan ErrorLogPeriod = TimeSpan.FromMinutes(1);

    /// <summary>Whether there is a listener, so that spans may be created.</summary>
    public static bool HasListeners => Source.HasListeners();

    /// <summary>Starts the span of a send or request. Returns null without a listener, or if a listener throws.</summary>
    public static Activity? StartSend(string name, int type, string? topic, ActivityKind kind, Action<Exception> onListenerFailed)
    {
        try
        {
            var isHeartbeat = type == MessageTypeNumber.CacheStatus && kind != ActivityKind.Client;
            var hasSpan = !isHeartbeat && (Activity.Current is not null || MayBeginTrace(type, topic));
            return hasSpan ? AddTags(Source.StartActivity(name, kind), type, topic) : null;
        }
        catch (Exception e)
        {
            onListenerFailed(e);
            return null;
        }
    }

    /// <summary>Ends a span. Its listeners run here, and must not change the result of the call.</summary>
    public static void Stop(Activity? activity, Action<Exception> onListenerFailed)
    {
        try
        {
            activity?.Dispose();
        }
        catch (Exception e)
        {
            onListenerFailed(e);
        }
    }

    /// <summary>Creates a node's handler for the exceptions of listeners. A broken listener throws for each message, so the log is limited.</summary>
    public static Action<Exception> CreateErrorLog(ILogger logger)
    {
        var throttle = new Throttle(TimeProvider.System, ErrorLogPeriod);
        return error =>
        {
            if (throttle.TryAcquire())
            {
                logger.TracingFailed(error);
            }
        };
    }

    /// <summary>Marks a span as failed when the outcome of its message is a failure.</summary>
    public static void SetOutcome(Activity? activity, SendOutcome outcome, string? error)
    {
        if (outcome is not (SendOutcome.Sent or SendOutcome.Handled))
        {
            Fail(activity, outcome.ToString(), error);
        }
    }

    /// <summary>Marks a span as failed by an exception.</summary>
    public static void Fail(Activity? activity, Exception error) => Fail(activity, error.GetType().FullName, error.Message);

    /// <summary>Marks the span of a call as failed. An exception that reports the outcome of a request is named as that outcome, as for a message.</summary>
    public static void FailCall(Activity? activity, Exception error) => Fail(
        activity,
        error switch
        {
            NoHandlerException => nameof(SendOutcome.NoHandler),
            RemoteHandlerException => nameof(SendOutcome.Failed),
            RequestRefusedException or UnknownEncodingException => nameof(SendOutcome.Refused),
            RequestTimeoutException => nameof(SendOutcome.TimedOut),
            MemberUnreachableException => nameof(SendOutcome.Unreachable),
            _ => error.GetType().FullName,
        },
        error.Message);

    /// <summary>Adds the trace context and the baggage of a span to the headers, as far as the header limits allow.</summary>
    public static IReadOnlyDictionary<string, string>? Inject(Activity? activity, IReadOnlyDictionary<string, string>? headers)
    {
        if (activity is null || headers?.Count + ContextHeaders > MessageLimits.MaxHeaders)
        {
            return headers;
        }

        var carrier = headers is null ? new(StringComparer.Ordinal) : new Dictionary<string, string>(headers, StringComparer.Ordinal);
        DistributedContextPropagator.Current.Inject(activity, carrier, static (carrier, key, value) => ((Dictionary<string, string>)carrier!)[key] = value);
        var room = MessageLimits.MaxHeaderBytes + ContextHeader.SizeIn(headers);

        var excess = MessageLimits.HeaderBytes(carrier) - room;
        if (excess > 0 && carrier.Remove(Baggage, out var baggage) && TruncateBaggage(baggage, baggage.Length - excess) is { } truncated)
        {
            carrier[Baggage] = truncated;
        }

        return carrier.Count <= MessageLimits.MaxHeaders && MessageLimits.HeaderBytes(carrier) <= room ? carrier : headers;
    }

    /// <summary>
    /// Starts the span of a handler as a child of the sender's span, and copies the sender's baggage. Returns null if there is no listener, or if a listener
    /// throws. The message is then handled without a trace.
    /// </summary>
    public static Activity? StartHandle(MessageContext context, ActivitySource? hostSource, Action<Exception> onListenerFailed)
    {
        try
        {
            return StartHandle(context, Source.HasListeners() ? Source : hostSource);
        }
        catch (Exception e)
        {
            onListenerFailed(e);
            return null;
        }
    }

    private static Activity? StartHandle(MessageContext context, ActivitySource? source)
    {
        if (source is null)
        {
            return null;
        }

        var propagator = DistributedContextPropagator.Current;
        propagator.ExtractTraceIdAndState(context.Headers, GetHeader, out var parent, out var state);
        var hasParent = ActivityContext.TryParse(parent, state, isRemote: true, out var parentContext);
        if (!hasParent && (source != Source || !MayBeginTrace(context.Type, context.Topic)))
        {
            return null; // the host's listeners, too, have not asked for traces that begin with a message
        }

        var kind = context.Verb == MessageVerb.Request ? ActivityKind.Server : ActivityKind.Consumer;
        var activity = AddTags(source.StartActivity("gossip.handle", kind, parentContext), context.Type, context.Topic)
            ?.SetTag("gossip.sender", context.Sender.Id.DisplayName);
        if (activity is not null)
        {
            foreach (var (key, value) in propagator.ExtractBaggage(context.Headers, GetHeader) ?? [])
            {
                activity.AddBaggage(key, value); // keeps the order: ExtractBaggage and Activity.Baggage both list the last item first
            }
        }

        return activity;
    }

    /// <summary>The library's own traffic only continues the application's traces.</summary>
    private static bool MayBeginTrace(int type, string? topic) => topic is not null || !MessageTypeNumber.IsBuiltIn(type);

    /// <summary>
    /// Truncates a baggage list to at most <paramref name="length"/> characters, keeping only whole items (W3C Baggage, section 3.3.2). Returns null if no
    /// item fits.
    /// </summary>
    private static string? TruncateBaggage(string baggage, int length) =>
        length > 0 && baggage.LastIndexOf(',', length) is > 0 and var end ? baggage[..end] : null;

    private static void GetHeader(object? carrier, string key, out string? value, out IEnumerable<string>? values)
    {
        values = null;
        ((IReadOnlyDictionary<string, string>)carrier!).TryGetValue(key, out value);
    }

    /// <summary>The destination of a message without a topic is its type, which selects the receiver's handler and queue.</summary>
    private static Activity? AddTags(Activity? activity, int type, string? topic) => activity?
        .SetTag("messaging.system", "gossip")
        .SetTag("messaging.operation.name", activity.OperationName[NamePrefix.Length..])
        .SetTag(MessagingInstruments.OperationTypeTag, MessagingInstruments.OperationTypeOf(activity.Kind is ActivityKind.Consumer or ActivityKind.Server))
        .SetTag(MessagingInstruments.TypeTag, MessageTypeNames.Describe(type))
        .SetTag(MessagingInstruments.TopicTag, topic ?? MessageTypeNames.Describe(type));

    private static void Fail(Activity? activity, string? type, string? description) =>
        activity?.SetTag("error.type", type).SetStatus(ActivityStatusCode.Error, description);
}
