using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>Runs a handler, and turns its result or exception into an answer (an acknowledgement, a reply or an error) for the sender.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "The token source has no timer to release, and handlers that outlive the node still use its token.")]
internal sealed class HandlerInvocation(
    INodeContext host,
    InboundPipeline pipeline,
    HostedMessages hosted,
    PayloadCompression compression,
    PartSender parts,
    SizeLimit maxReply,
    CancellationTokenSource stopped,
    DeadlineRefusals deadlineRefusals,
    MessagingCounters counters,
    MessagingInstruments instruments)
{
    private readonly Action<Exception> _onListenerFailed = GossipTracing.CreateErrorLog(host.Logger);

    /// <summary>Whether the calling code is part of an inline handler.</summary>
    [field: ThreadStatic]
    public static bool IsInInlineHandler { get; private set; }

    /// <summary>Fires when the node has stopped.</summary>
    public CancellationToken Stopped => stopped.Token;

    /// <inheritdoc cref="FlowLimits.RunningUntilWarning"/>
    public required int CallsUntilWarning { get; init; }

    /// <inheritdoc cref="IElections.Leads"/>
    public required Predicate<string> Leads { get; init; }

    public RequestCancellations Requests { get; } = new(host.TimeProvider);

    /// <summary>
    /// Whether a handler can run without a <see cref="MessageContext"/>. Middleware, traces and hooks need one. False after the node has stopped.
    /// </summary>
    public bool MayRunInline(int type) => !stopped.IsCancellationRequested && type switch
    {
        MessageTypeNumber.CacheStatus => true,
        MessageTypeNumber.CacheCall => pipeline.IsEmpty,
        _ => pipeline.IsEmpty && !IsObserved,
    };

    public void Stop()
    {
        RequestCancellations.Cancel(stopped);
        Requests.Stop();
    }

    /// <summary>Runs the handler of a message. Never throws, because no caller on this thread could report the exception.</summary>
    public ValueTask RunAsync(InboundMessage message)
    {
        try
        {
            var context = message.Context;
            var arrival = message.Arrival;
            var series = instruments.Find(MessageOperation.Handle, context.Type, context.Topic);
            var now = arrival.Answers is null ? arrival.Arrived : host.TimeProvider.GetInstant();
            if (stopped.IsCancellationRequested || message.IsTooLate(now))
            {
                Finish(message, stopped.IsCancellationRequested ? Answer.Refused(Refusal.Stopping) : deadlineRefusals.Refuse(message, now));
                return default;
            }

            if (context.Election is { } election && !Leads(election))
            {
                Finish(message, Answer.Refused(Refusal.NotLeader));
                return default;
            }

            if (message.Handler.Load.Running > CallsUntilWarning && message.Handler.TakeConcurrencyWarning())
            {
                host.Logger.ManyCalls(context.DescribeSubject(), CallsUntilWarning);
            }

            var token = arrival.Cancellation?.Token ?? stopped.Token;
            var measurement = series?.Begin(context.Size, now) ?? default;
            var margin = message.Handler.Margin is { } used && DeadlineMargin.HasWaited(arrival, now) ? used : null;
            var marginAtStart = margin?.For(arrival) ?? TimeSpan.Zero;
            var running = (IsObserved || MayContinueTrace(context)) && context.Type >= MessageTypeNumber.FirstLibrary
                ? new ValueTask(RunObservedAsync(message, measurement, token))
                : FinishOrAwait(message, Invoke(message.Handler, context, token), measurement, token);
            return margin is null ? running : ReportEndAsync(running, margin, arrival, now, marginAtStart);
        }
        catch (Exception e)
        {
            host.Logger.AnswerFailed(e);
            return default;
        }
    }

    /// <summary>Runs an inline handler on this thread, and records its outcome.</summary>
    public void RunInline(HandlerEntry handler, in MessageOrigin origin, in Envelope envelope)
    {
        var executionContext = ExecutionContext.Capture();
        counters.Received.Add();
        var measurement = instruments.Find(MessageOperation.Handle, envelope.Type, topic: null)?.Begin(envelope.Payload.Length, origin.Arrived) ?? default;
        Exception? error = null;
        try
        {
            IsInInlineHandler = true;
            if (handler.Inline is { } inline)
            {
                inline(origin.Sender, (PayloadKind)envelope.Codec, envelope.Payload);
            }
            else
            {
                AnswerInline(handler.InlineRequest!, origin, envelope);
            }
        }
        catch (Exception e)
        {
            error = e;
        }

        IsInInlineHandler = false;
        if (executionContext is not null)
        {
            ExecutionContext.Restore(executionContext);
        }

        if (error is not null)
        {
            OnInlineFailed(origin, envelope, error);
        }
        else if (envelope.Mode == MessageMode.Reliable)
        {
            origin.Answers!.AddHandled(envelope.Address.Sequence);
        }

        if (measurement.IsSampled || error is not null)
        {
            EndMeasurement(measurement, error is null ? SendOutcome.Handled : SendOutcome.Failed);
        }
    }

    /// <summary>Answers a message that <see cref="InboundMessage.IsTooLate"/> before its turn.</summary>
    public void RefuseLate(in InboundMessage message, Instant now) => Finish(message, deadlineRefusals.Refuse(message, now));

    /// <inheritdoc cref="Finish(NodeInstance, ulong, in Arrival, in Answer)"/>
    public void Finish(in InboundMessage message, in Answer answer) => Finish(message.Context.Sender, message.Context.Id, message.Arrival, answer);

    /// <summary>Ends the tracking of a request, and queues the answer if the message needs one.</summary>
    public void Finish(NodeInstance sender, ulong id, in Arrival arrival, in Answer answer)
    {
        if (arrival.Cancellation is { } source)
        {
            Requests.Close(new RequestKey(AnswerTarget(sender, arrival.Answers), id), source);
        }

        if (arrival.Answers is { } answers)
        {
            QueueAnswer(answers, arrival.Mode, id, answer);
        }
    }

    /// <summary>Queues the answer to a message for its sender. After the node has stopped, only its own calls get answers.</summary>
    public void QueueAnswer(AnswerPath answers, MessageMode mode, ulong sequence, in Answer answer)
    {
        if (stopped.IsCancellationRequested && answers.Outlet is not null)
        {
            return;
        }

        if (mode == MessageMode.Reliable && answer.Outcome == SendOutcome.Handled)
        {
            answers.AddHandled(sequence);
            return;
        }

        if (answer.Outcome == SendOutcome.Refused && answers.Outlet == answers)
        {
            counters.Refused.Add();
        }

        answers.Add(mode, sequence, answer);
    }

    /// <summary>Gets the node that an answer goes to. For a request that a member has forwarded to this client, that is the member.</summary>
    private static NodeInstance AnswerTarget(NodeInstance sender, AnswerPath? answers) => answers is LanePeer lane ? lane.Instance : sender;

    private async ValueTask ReportEndAsync(ValueTask running, DeadlineMargin margin, Arrival arrival, Instant began, TimeSpan marginAtStart)
    {
        await running.ConfigureAwait(false);
        margin.OnEnded(arrival, began, marginAtStart, host.TimeProvider.GetInstant());
    }

    private bool IsObserved => GossipTracing.HasListeners || host.Hooks.WantsHandlers();

    private bool MayContinueTrace(MessageContext context) => hosted.FindTraceSource(context.Type) is not null && context.Headers.Count > 0;

    private void AnswerInline(InlineRequestHandler handler, in MessageOrigin origin, in Envelope envelope)
    {
        var reply = BundleFormat.Close(handler(origin.Sender, BundleFormat.CommonOf((PayloadKind)envelope.Codec, envelope.Payload)));
        QueueAnswer(origin.Answers!, envelope.Mode, envelope.Address.Sequence, new Answer(SendOutcome.Handled, Reply: reply));
    }

    private void OnInlineFailed(in MessageOrigin origin, in Envelope envelope, Exception error)
    {
        counters.HandlerErrors.Add();
        var verb = envelope.Mode == MessageMode.Request ? MessageVerb.Request : MessageVerb.Message;
        host.Logger.HandlerFailed(MessageTypeNames.Describe(envelope.Type), verb, envelope.Address.Sequence, origin.Sender, error);
        if (envelope.Mode != MessageMode.BestEffort)
        {
            QueueAnswer(origin.Answers!, envelope.Mode, envelope.Address.Sequence, Answer.Failed(error));
        }
    }

    private void EndMeasurement(in CallMeasurement measurement, SendOutcome outcome)
    {
        try
        {
            measurement.End(outcome == SendOutcome.Handled ? null : outcome.ToString());
        }
        catch (Exception e)
        {
            host.Logger.AnswerFailed(e); // thrown by a listener for metrics, which must not end the thread that reads from the network
        }
    }

    /// <summary>Calls a handler, and reports its exception through the task.</summary>
    private ValueTask<MessagePayload> Invoke(HandlerEntry handler, MessageContext context, CancellationToken token)
    {
        try
        {
            // The library's own messages bypass the middleware.
            if (pipeline.IsEmpty || context.Type < MessageTypeNumber.FirstLibrary)
            {
                return handler.Run(context, token);
            }

            return hosted.RunPipelineAsync(pipeline, handler.Run, handler.OnlyForwards ? context.ForPassingThrough() : context, token);
        }
        catch (Exception e)
        {
            return ValueTask.FromException<MessagePayload>(e);
        }
    }

    /// <summary>Runs a handler inside a span, and between the events of its hooks.</summary>
    private async Task RunObservedAsync(InboundMessage message, CallMeasurement measurement, CancellationToken token)
    {
        Activity? activity = null;
        try
        {
            activity = GossipTracing.StartHandle(message.Context, hosted.FindTraceSource(message.Context.Type), _onListenerFailed);
            var running = host.Hooks.RunAsync(host.TimeProvider, message.Context, () => Invoke(message.Handler, message.Context, token));
            await FinishAsync(message, running, measurement, activity, token).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            host.Logger.AnswerFailed(e); // thrown by a listener for events
        }
        finally
        {
            GossipTracing.Stop(activity, _onListenerFailed);
        }
    }

    /// <summary>Finishes a message at once if its handler has already succeeded. Otherwise, finishes it when the handler ends.</summary>
    private ValueTask FinishOrAwait(in InboundMessage message, ValueTask<MessagePayload> running, in CallMeasurement measurement, CancellationToken token)
    {
        if (!running.IsCompletedSuccessfully)
        {
            return new ValueTask(FinishAsync(message, running, measurement, activity: null, token));
        }

        var reply = running.Result;
        if (message.Context.Verb != MessageVerb.Request && !measurement.IsSampled && !stopped.IsCancellationRequested)
        {
            // The most frequent case needs no Answer, which is a large struct. HandlerSlot sends the queued answers when its batch ends.
            CountHandled(message.Context);
            message.Answers?.AddHandled(message.Context.Id);
            return default;
        }

        reply = ForRequester(message.Answers, reply);
        if (PartSender.IsLarge(reply))
        {
            return new ValueTask(FinishAsync(message, new ValueTask<MessagePayload>(reply), measurement, activity: null, token));
        }

        Finish(message, CreateHandledAnswer(message.Context, message.Answers, reply));
        EndMeasurement(measurement, SendOutcome.Handled);
        return default;
    }

    private async Task FinishAsync(
        InboundMessage message, ValueTask<MessagePayload> running, CallMeasurement measurement, Activity? activity, CancellationToken token)
    {
        try
        {
            var answer = await AwaitAnswerAsync(message.Handler, message.Context, message.Answers, running, activity, token).ConfigureAwait(false);
            var needsParts = PartSender.IsLarge(answer.Reply) && message.Answers is not LocalAnswerPath;
            Finish(message, needsParts ? await SendReplyPartsAsync(message, answer, token).ConfigureAwait(false) : answer);
            EndMeasurement(measurement, answer.Outcome);
        }
        catch (Exception e)
        {
            host.Logger.AnswerFailed(e);
        }
    }

    /// <summary>
    /// Sends the parts of a reply that is too large for one frame. Returns the answer that carries the tail of the reply, or the failure.
    /// </summary>
    private async ValueTask<Answer> SendReplyPartsAsync(InboundMessage message, Answer answer, CancellationToken token)
    {
        var list = parts.CreatePartList(answer.Reply);
        var remaining = message.Arrival.Timeout - host.TimeProvider.Since(message.Arrival.Arrived);
        try
        {
            var to = AnswerTarget(message.Context.Sender, message.Answers);
            return await parts.SendAsync(to, list, answer.Reply.Encoded, new() { Timeout = remaining }, token).ConfigureAwait(false) switch
            {
                null => answer with { Reply = PartSender.GetTail(answer.Reply, list), Parts = list },
                { Outcome: SendOutcome.TimedOut } timedOut => timedOut,
                { } failure => Answer.ReplyNotDelivered(answer.Reply.Size, failure),
            };
        }
        catch (OperationCanceledException)
        {
            return new Answer(SendOutcome.TimedOut); // the requester has stopped waiting
        }
    }

    private void CountHandled(MessageContext context)
    {
        if (context.Topic is not null)
        {
            counters.Delivered.Add();
        }
    }

    private static MessagePayload ForRequester(AnswerPath? answers, in MessagePayload reply) => answers is LocalAnswerPath ? reply : BundleFormat.Close(reply);

    private Answer CreateHandledAnswer(MessageContext context, AnswerPath? answers, in MessagePayload reply)
    {
        CountHandled(context);
        if (context.Verb != MessageVerb.Request)
        {
            return new(SendOutcome.Handled);
        }

        if (answers is LocalAnswerPath || !compression.ShouldCompress(reply))
        {
            return new(SendOutcome.Handled, Reply: reply);
        }

        var requester = host.View.Find(AnswerTarget(context.Sender, answers).Id);
        return new(SendOutcome.Handled, Reply: compression.CompressFor(requester, reply));
    }

    private async ValueTask<Answer> AwaitAnswerAsync(
        HandlerEntry handler, MessageContext context, AnswerPath? answers, ValueTask<MessagePayload> running, Activity? activity, CancellationToken token)
    {
        try
        {
            var reply = ForRequester(answers, await running.ConfigureAwait(false));
            MessageLimits.CheckPayload(reply, maxReply);
            return CreateHandledAnswer(context, answers, reply);
        }
        catch (OperationCanceledException) when (context.Verb == MessageVerb.Request && token.IsCancellationRequested && !stopped.IsCancellationRequested)
        {
            // The request was cancelled or timed out, so no answer is sent. An answer would race with the requester's own timeout, and the
            // requester would sometimes see the timeout and sometimes the handler's exception.
            return new Answer(SendOutcome.TimedOut);
        }
        catch (OperationCanceledException e) when (token.IsCancellationRequested)
        {
            return Answer.Failed(e);
        }
        catch (AnswerException e)
        {
            GossipTracing.SetOutcome(activity, e.Answer.Outcome, e.Answer.Error);
            return e.Answer;
        }
        catch (Exception e)
        {
            counters.HandlerErrors.Add();
            GossipTracing.Fail(activity, e);
            handler.LogFailure(host.Logger, context, e);
            return Answer.Failed(e, answers is CombinedAnswer ? handler.Name : null);
        }
    }
}
