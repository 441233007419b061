using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>Runs a handler, and turns its result or exception into an answer (an acknowledgement, a reply or an error) for the sender.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "The token source has no timer to release, and handlers that outlive the node still use its token.")]
internal sealed class HandlerInvocation(
    INodeContext host,
    HandlerTable handlers,
    InboundPipeline pipeline,
    PayloadCompression compression,
    PartSender parts,
    SizeLimit maxReply,
    CancellationTokenSource stopped,
    MessagingCounters counters)
{
    /// <summary>Fires when the node has stopped.</summary>
    public CancellationToken Stopped => stopped.Token;

    public OpenRequests Requests { get; } = new(host.TimeProvider);

    /// <summary>
    /// Whether handlers can run without a <see cref="MessageContext"/>. Middleware, traces, metrics and hooks need one. False after the node has stopped.
    /// </summary>
    public bool MayRunInline => pipeline.IsEmpty && !IsInstrumented && !stopped.IsCancellationRequested;

    public void Stop()
    {
        OpenRequests.Cancel(stopped);
        Requests.Stop();
    }

    /// <summary>Runs the handler of a message. Never throws, because no caller on this thread could report the exception.</summary>
    public ValueTask RunAsync(InboundMessage message)
    {
        try
        {
            if (GetRejection(message, out var handler) is { } answer)
            {
                Finish(message, answer);
                return default;
            }

            var token = message.Cancellation?.Token ?? stopped.Token;
            if (IsInstrumented)
            {
                return new ValueTask(RunInstrumentedAsync(message, handler!, token));
            }

            return Respond(message, Invoke(handler!, message.Context, token), token);
        }
        catch (Exception e)
        {
            host.Logger.AnswerFailed(e);
            return default;
        }
    }

    /// <summary>Runs an inline handler on this thread, and records its outcome.</summary>
    public void RunInline(InlineHandler handler, in MessageOrigin origin, in Envelope envelope)
    {
        var executionContext = ExecutionContext.Capture();
        counters.CountReceived();
        try
        {
            handler(origin.Sender, (PayloadKind)envelope.Codec, envelope.Payload);
        }
        catch (Exception e)
        {
            OnInlineFailed(origin, envelope, e);
            return;
        }
        finally
        {
            if (executionContext is not null)
            {
                ExecutionContext.Restore(executionContext);
            }
        }

        if (envelope.Mode == MessageMode.Reliable)
        {
            origin.Answers!.AddHandled(envelope.Address.Sequence);
        }
    }

    /// <summary>Ends the tracking of a request, and queues the answer if the message needs one.</summary>
    public void Finish(in InboundMessage message, in Answer answer)
    {
        var context = message.Context;
        if (message.Cancellation is { } source)
        {
            Requests.Close(new RequestKey(context.Sender, context.Id, message.Answers is LanePeer), source);
        }

        if (message.Answers is { } answers)
        {
            Respond(answers, message.Mode, context.Id, answer);
        }
    }

    /// <summary>Queues the answer to a message for its sender, unless the node has stopped.</summary>
    public void Respond(AnswerPath answers, MessageMode mode, ulong sequence, in Answer answer)
    {
        if (stopped.IsCancellationRequested)
        {
            return;
        }

        if (mode == MessageMode.Reliable && answer.Outcome == SendOutcome.Handled)
        {
            answers.AddHandled(sequence);
            return;
        }

        if (answer.Outcome == SendOutcome.Refused)
        {
            counters.CountRefused();
        }

        answers.Add(mode, sequence, answer);
    }

    private bool IsInstrumented => GossipTracing.HasListeners || host.Hooks.WantsHandlers() || counters.Instruments is { IsEnabled: true };

    private void OnInlineFailed(in MessageOrigin origin, in Envelope envelope, Exception error)
    {
        counters.CountHandlerError();
        host.Logger.HandlerFailed(envelope.Type, MessageVerb.Message, envelope.Address.Sequence, origin.Sender, error);
        if (envelope.Mode == MessageMode.Reliable)
        {
            Respond(origin.Answers!, envelope.Mode, envelope.Address.Sequence, Answer.Failed(error));
        }
    }

    /// <summary>Calls a handler. Async-local values that it sets do not reach the next handler.</summary>
    private ValueTask<MessagePayload> Invoke(MessageHandler handler, MessageContext context, CancellationToken token)
    {
        var executionContext = ExecutionContext.Capture();
        try
        {
            // The library's own messages bypass the middleware.
            return context.Type < MessageTypeNumber.FirstLibrary ? handler(context, token) : pipeline.RunAsync(handler, context, token);
        }
        catch (Exception e)
        {
            return ValueTask.FromException<MessagePayload>(e);
        }
        finally
        {
            if (executionContext is not null)
            {
                ExecutionContext.Restore(executionContext);
            }
        }
    }

    /// <summary>
    /// Gets the answer for a queued message that cannot be handled: its handler is gone, the node has stopped, or the message has expired. Returns null if
    /// the handler can run.
    /// </summary>
    private Answer? GetRejection(in InboundMessage message, out MessageHandler? handler)
    {
        var context = message.Context;
        var entry = handlers.Find(context.Type, context.Verb);
        handler = entry?.Run;

        // The handler may have been replaced while the message waited. If the old or the new handler has an ordering or a concurrency limit, the message would
        // bypass that rule. The new handler then does not get the message.
        if (handler is null || (entry != message.Handler && (entry!.HasGates || message.Handler.HasGates)))
        {
            return Answer.NoHandler(context.Type);
        }

        if (stopped.IsCancellationRequested)
        {
            return Answer.Refused(Refusal.Stopping);
        }

        return message.NeedsAnswer && host.TimeProvider.Since(message.Arrived) >= message.Timeout ? Answer.Refused(Refusal.Expired) : null;
    }

    private async Task RunInstrumentedAsync(InboundMessage message, MessageHandler handler, CancellationToken token)
    {
        try
        {
            using var activity = GossipTracing.StartHandle(message.Context, host.Logger);
            var started = host.TimeProvider.GetTicks();
            var running = message.Context.Type < MessageTypeNumber.FirstLibrary
                ? Invoke(handler, message.Context, token) // a message of the library
                : host.Hooks.RunAsync(host.TimeProvider, message.Context, () => Invoke(handler, message.Context, token));
            var outcome = await FinishAsync(message, running, activity, token).ConfigureAwait(false);
            if (message.Context.Type >= MessageTypeNumber.FirstLibrary)
            {
                counters.Instruments?.OnHandled(message.Context, started, outcome);
            }
        }
        catch (Exception e)
        {
            host.Logger.AnswerFailed(e); // thrown by a listener for traces, metrics or events
        }
    }

    /// <summary>Finishes a message at once if its handler has already succeeded. Otherwise, finishes it when the handler ends.</summary>
    private ValueTask Respond(in InboundMessage message, ValueTask<MessagePayload> running, CancellationToken token)
    {
        if (!running.IsCompletedSuccessfully)
        {
            return new ValueTask(FinishAsync(message, running, activity: null, token));
        }

        var reply = running.Result;
        if (message.NeedsAnswer && PartSender.IsLarge(reply))
        {
            return new ValueTask(FinishAsync(message, new ValueTask<MessagePayload>(reply), activity: null, token));
        }

        if (message.NeedsAnswer)
        {
            Finish(message, CreateHandledAnswer(message.Context, reply));
        }

        return default;
    }

    private async Task<SendOutcome> FinishAsync(InboundMessage message, ValueTask<MessagePayload> running, Activity? activity, CancellationToken token)
    {
        try
        {
            var answer = await AwaitAnswerAsync(message.Context, running, activity, token).ConfigureAwait(false);
            Finish(message, PartSender.IsLarge(answer.Reply) ? await SendReplyPartsAsync(message, answer, token).ConfigureAwait(false) : answer);
            return answer.Outcome;
        }
        catch (Exception e)
        {
            host.Logger.AnswerFailed(e);
            return SendOutcome.Failed;
        }
    }

    /// <summary>
    /// Sends the parts of a reply that is too large for one frame. Returns the answer that carries the tail of the reply, or the failure.
    /// </summary>
    private async ValueTask<Answer> SendReplyPartsAsync(InboundMessage message, Answer answer, CancellationToken token)
    {
        var list = parts.CreatePartList(answer.Reply);
        var remaining = message.Timeout - host.TimeProvider.Since(message.Arrived);
        try
        {
            return await parts.SendAsync(message.Context.Sender, list, answer.Reply.Encoded, remaining, token).ConfigureAwait(false) switch
            {
                null => answer with { Reply = PartSender.GetTail(answer.Reply, list), Parts = list },
                { Outcome: SendOutcome.TimedOut } timedOut => timedOut,
                { } failure => Answer.Refused($"the reply of {answer.Reply.Size} bytes could not be delivered: {failure.Error}"),
            };
        }
        catch (OperationCanceledException)
        {
            return new Answer(SendOutcome.TimedOut); // the requester has stopped waiting
        }
    }

    private Answer CreateHandledAnswer(MessageContext context, in MessagePayload reply) =>
        new(SendOutcome.Handled, Reply: context.Verb == MessageVerb.Request ? compression.CompressFor(host.View.Find(context.Sender.Id), reply) : default);

    private async ValueTask<Answer> AwaitAnswerAsync(
        MessageContext context, ValueTask<MessagePayload> running, Activity? activity, CancellationToken token)
    {
        try
        {
            var reply = await running.ConfigureAwait(false);
            MessageLimits.CheckPayload(reply, maxReply);
            return CreateHandledAnswer(context, reply);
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
            counters.CountHandlerError();
            GossipTracing.Fail(activity, e);
            host.Logger.HandlerFailed(context.Type, context.Verb, context.Id, context.Sender, e);
            return Answer.Failed(e);
        }
    }
}
