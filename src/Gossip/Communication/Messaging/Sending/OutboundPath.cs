using System.Diagnostics;
using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>A send, request or publication of the application. <paramref name="Topic"/> is null unless it goes to a topic.</summary>
internal readonly record struct OutboundCall<TOptions>(Target Target, string? Topic, int Type, MessagePayload Payload, TOptions Options);

/// <summary>
/// The one way from the application to the network: metrics, outbound middleware, a span, and then <see cref="Start"/>. An unused step costs one
/// check. Subclasses say what differs between sends, requests and publications.
/// </summary>
internal abstract class OutboundPath<TOptions, TResult>(MessagingService messaging, MessageOperation operation)
{
    private readonly MessagingInstruments _instruments = messaging.Instruments;
    private readonly OutboundPipeline _middleware = messaging.Outbound;
    private readonly TimeProvider _time = messaging.Time;
    private readonly HostedMessages _hosted = messaging.Hosted;
    private readonly MessageSender _sender = messaging.Sender;
    private readonly Action<Exception> _onListenerFailed = GossipTracing.CreateErrorLog(messaging.Logger);
    private readonly bool _hasSlotsForHops = messaging.Limits.HasSlotsPerHandler;

    /// <summary>Starts a call. All errors are reported through the returned task.</summary>
    public ValueTask<TResult> RunAsync(in OutboundCall<TOptions> call, CancellationToken cancellationToken)
    {
        if (_hasSlotsForHops && CountsAsSend(call))
        {
            HandlerCall.RecordSend();
        }

        var measurement = _instruments.Find(operation, call.Type, call.Topic)?.Begin(call.Payload.Size, roughStart: Instant.Zero) ?? default;
        var running = BeginAsync(call, ref measurement, cancellationToken);
        if (measurement.Series is null)
        {
            return running; // no metrics are collected, or Start has taken over the measurement
        }

        if (running.IsCompletedSuccessfully && !measurement.IsSampled)
        {
            var result = running.Result;
            if (FindFailure(result) is null)
            {
                return new(result);
            }

            running = new(result);
        }

        return MeasureAsync(running, measurement.IsSampled ? measurement : measurement with { Started = _time.GetInstant() });
    }

    /// <summary>Sends the call. It may throw, and it may take over the measurement (<see cref="CallMeasurement.TakeOver"/>).</summary>
    protected abstract ValueTask<TResult> Start(in OutboundCall<TOptions> call, ref CallMeasurement measurement, CancellationToken cancellationToken);

    /// <summary>Describes a call to middleware.</summary>
    protected abstract OutboundMessage Describe(in OutboundCall<TOptions> call);

    /// <summary>Applies the changes of middleware to the options.</summary>
    protected abstract TOptions Apply(TOptions options, OutboundMessage changed);

    protected abstract OutboundResult Wrap(TResult result);

    protected abstract TResult Unwrap(in OutboundResult result);

    /// <summary>Gets the first failure in a result, or null.</summary>
    protected virtual (SendOutcome Outcome, string? Error)? FindFailure(TResult result) => null;

    private ValueTask<TResult> BeginAsync(in OutboundCall<TOptions> call, ref CallMeasurement measurement, CancellationToken cancellationToken) =>
        _middleware.IsEmpty ? SendAsync(call, ref measurement, cancellationToken) : RunMiddlewareAsync(call, cancellationToken);

    private async ValueTask<TResult> MeasureAsync(ValueTask<TResult> running, CallMeasurement measurement)
    {
        TResult result;
        try
        {
            result = await running.ConfigureAwait(false);
        }
        catch (Exception e)
        {
            measurement.End(e.GetType().FullName);
            throw;
        }

        measurement.End(FindFailure(result)?.Outcome.ToString());
        return result;
    }

    private async ValueTask<TResult> RunMiddlewareAsync(OutboundCall<TOptions> call, CancellationToken cancellationToken)
    {
        return Unwrap(await _middleware.RunAsync(Describe(call), SendChangedAsync, cancellationToken).ConfigureAwait(false));

        async ValueTask<OutboundResult> SendChangedAsync(OutboundMessage message, CancellationToken token)
        {
            var topic = call.Topic is null ? null : message.Topic ?? call.Topic;
            var type = topic is null ? MessageTypeNumber.CheckedOrNamed(message.Type) : MessageTypeNumber.Checked(message.Type);
            var changed = new OutboundCall<TOptions>(message.Target, topic, type, message.Payload, Apply(call.Options, message));
            CallMeasurement none = default;
            return Wrap(await SendAsync(changed, ref none, token).ConfigureAwait(false));
        }
    }

    private ValueTask<TResult> SendAsync(in OutboundCall<TOptions> call, ref CallMeasurement measurement, CancellationToken cancellationToken)
    {
        try
        {
            _sender.ThrowIfSilosAreUnknown(call.Target, call.Type);
            return _hosted.CaptureContext(call.Type, call.Topic) is { } context
                ? StartTracedAsync(AddContext(call, context), ref measurement, cancellationToken)
                : StartTracedAsync(call, ref measurement, cancellationToken);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<TResult>(cancellationToken);
        }
        catch (Exception e)
        {
            return ValueTask.FromException<TResult>(e);
        }
    }

    private OutboundCall<TOptions> AddContext(in OutboundCall<TOptions> call, KeyValuePair<string, string> context)
    {
        var message = Describe(call);
        return call with { Options = Apply(call.Options, message with { Headers = ContextHeader.AddTo(message.Headers, context) }) };
    }

    private ValueTask<TResult> StartTracedAsync(in OutboundCall<TOptions> call, ref CallMeasurement measurement, CancellationToken cancellationToken) =>
        GossipTracing.HasListeners || _hosted.FindCallerSpan(call.Type) is not null
            ? TraceAsync(call, cancellationToken)
            : Start(call, ref measurement, cancellationToken);

    private async ValueTask<TResult> TraceAsync(OutboundCall<TOptions> call, CancellationToken cancellationToken)
    {
        var activity = operation == MessageOperation.Request
            ? GossipTracing.StartSend("gossip.request", call.Type, call.Topic, ActivityKind.Client, _onListenerFailed)
            : GossipTracing.StartSend("gossip.send", call.Type, call.Topic, ActivityKind.Producer, _onListenerFailed);
        try
        {
            var message = Describe(call);
            var options = Apply(call.Options, message with { Headers = _hosted.AddTrace(call.Type, activity, message.Headers) });
            CallMeasurement none = default;
            var result = await Start(call with { Options = options }, ref none, cancellationToken).ConfigureAwait(false);
            if (FindFailure(result) is var (outcome, error))
            {
                GossipTracing.SetOutcome(activity, outcome, error);
            }

            return result;
        }
        catch (Exception e)
        {
            GossipTracing.FailCall(activity, e);
            throw;
        }
        finally
        {
            GossipTracing.Stop(activity, _onListenerFailed);
        }
    }

    private bool CountsAsSend(in OutboundCall<TOptions> call) =>
        MessageTypeNumber.IsForApplication(call.Type, call.Topic) || AwaitsOwnType(call.Type);

    /// <summary>Other sends of a library's type do not count, because a handler that merely calls that library would lose its limit.</summary>
    private bool AwaitsOwnType(int type) => operation == MessageOperation.Request && !MessageTypeNumber.IsBuiltIn(type) && HandlerCall.Current?.Type == type;
}

/// <summary>What sends and publications have in common.</summary>
internal abstract class OneWayPath<TResult>(MessagingService messaging, MessageOperation operation) : OutboundPath<SendOptions, TResult>(messaging, operation)
{
    protected override OutboundMessage Describe(in OutboundCall<SendOptions> call) => new()
    {
        Target = call.Target,
        Topic = call.Topic,
        Type = call.Type,
        Verb = MessageVerb.Message,
        Payload = call.Payload,
        Headers = call.Options.Headers,
        Delivery = call.Options.Delivery,
        Timeout = call.Options.Timeout,
    };


    protected override SendOptions Apply(SendOptions options, OutboundMessage changed) =>
        options with { Headers = changed.Headers, Delivery = changed.Delivery, Timeout = changed.Timeout };
}
