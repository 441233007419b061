using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Topics;

/// <summary>Delivers a publication to the subscriptions of this node, independently of each other, and combines their outcomes.</summary>
internal sealed class TopicDelivery(
    INodeContext host,
    LocalSubscriptions local,
    MessageTypeRegistry types,
    InboundPipeline pipeline,
    MessagingCounters messagingCounters,
    TopicCounters counters,
    Func<NodeInstance, bool> isAcceptedSender)
{
    /// <summary>Handles a publication received from another node.</summary>
    public async ValueTask<MessagePayload> OnMessageAsync(MessageContext message, CancellationToken cancellationToken)
    {
        if (message.Payload.Kind != PayloadKind.Bytes || !Publication.TryRead(message.Payload.Encoded, host.Self.Id, out var publication))
        {
            throw new AnswerException(Answer.Refused("malformed publication"));
        }

        if (!types.IsKnownCodec((int)publication.Payload.Kind))
        {
            throw new AnswerException(Answer.Refused(Refusal.UnknownCodec((int)publication.Payload.Kind)));
        }

        if (!isAcceptedSender(message.Sender))
        {
            throw new AnswerException(new Answer(SendOutcome.NoHandler, "this client subscribes through another member"));
        }

        var answer = await DeliverAsync(publication, message, cancellationToken).ConfigureAwait(false);
        return answer.Outcome == SendOutcome.Handled ? default : throw new AnswerException(answer);
    }

    /// <summary>Delivers a publication without throwing.</summary>
    /// <param name="publication">The publication, with the queue groups that the publisher assigned to this node.</param>
    /// <param name="message">The message that contained it.</param>
    /// <param name="cancellationToken">The token for the handlers.</param>
    /// <returns>Handled if all subscriptions handled it. Refused or NoHandler if none got it. Otherwise Failed.</returns>
    public async ValueTask<Answer> DeliverAsync(Publication publication, MessageContext message, CancellationToken cancellationToken)
    {
        if (local.Choose(publication, out var chosen, out var fullCount) is { } refusal)
        {
            return refusal;
        }

        if (chosen.Count == 0)
        {
            return fullCount > 0
                ? Answer.Refused(TopicInbox.FullReason)
                : new Answer(SendOutcome.NoHandler, $"this node has no subscription to '{publication.Topic}'");
        }

        var context = new MessageContext(types)
        {
            Sender = publication.Origin == default ? message.Sender : publication.Origin,
            Type = publication.Type,
            Verb = MessageVerb.Message,
            Id = message.Id,
            Created = message.Created,
            Delivery = message.Delivery,
            Headers = message.Headers,
            Payload = publication.Payload,
            Topic = publication.Topic,
        };
        if (chosen.Count == 1 && fullCount == 0)
        {
            return await HandleAsync(chosen[0], context, cancellationToken).ConfigureAwait(false);
        }

        // Each handler runs as a separate thread pool task, so a blocking handler does not delay the others.
        var answers = await Task.WhenAll(
            chosen.Select(subscription =>
                Task.Run(() => HandleAsync(subscription, context, cancellationToken).AsTask(), CancellationToken.None))).ConfigureAwait(false);
        return CombineAnswers(answers, fullCount);
    }

    private static Answer CombineAnswers(Answer[] answers, int fullCount)
    {
        var handled = answers.Count(static answer => answer.Outcome == SendOutcome.Handled);
        if (handled == answers.Length && fullCount == 0)
        {
            return answers[0];
        }

        if (Array.TrueForAll(answers, static answer => answer.Outcome == SendOutcome.NoHandler))
        {
            return fullCount == 0 ? answers[0] : Answer.Refused(TopicInbox.FullReason);
        }

        var firstError = Array.Find(answers, static answer => answer.Outcome != SendOutcome.Handled).Error ?? TopicInbox.FullReason;
        return new Answer(
            SendOutcome.Failed,
            MessageLimits.Truncate(
                $"{answers.Length - handled + fullCount} of {answers.Length + fullCount} subscriptions: {firstError}", MessageLimits.MaxErrorBytes));
    }

    private async ValueTask<Answer> HandleAsync(TopicSubscription subscription, MessageContext context, CancellationToken cancellationToken)
    {
        if (messagingCounters.Instruments is not { IsEnabled: true } instruments)
        {
            return await HandleUnmeasuredAsync(subscription, context, cancellationToken).ConfigureAwait(false);
        }

        var started = host.TimeProvider.GetTicks();
        var answer = await HandleUnmeasuredAsync(subscription, context, cancellationToken).ConfigureAwait(false);
        instruments.OnHandled(context, started, answer.Outcome);
        return answer;
    }

    private async ValueTask<Answer> HandleUnmeasuredAsync(TopicSubscription subscription, MessageContext context, CancellationToken cancellationToken)
    {
        var hasReservedSlot = true;
        try
        {
            await host.Hooks.RunAsync(host.TimeProvider, context, () => pipeline.RunAsync(InvokeConsumerAsync, context, cancellationToken))
                .ConfigureAwait(false);
            counters.CountDelivered();
            return new Answer(SendOutcome.Handled);
        }
        catch (AnswerException e)
        {
            return e.Answer;
        }
        catch (Exception e)
        {
            if (e is not OperationCanceledException || !cancellationToken.IsCancellationRequested)
            {
                messagingCounters.CountHandlerError();
                host.Logger.SubscriptionFailed(subscription.Interest.Pattern, UntrustedText.Clean(context.Topic!), context.Sender, e);
            }

            return Answer.Failed(e);
        }
        finally
        {
            if (hasReservedSlot)
            {
                subscription.Consumer.Release(context.Size); // middleware did not call the handler
            }
        }

        // Middleware may call the handler several times. Only the first call has a reserved slot, so each later call reserves its own.
        ValueTask<MessagePayload> InvokeConsumerAsync(MessageContext message, CancellationToken token)
        {
            if (hasReservedSlot && message.Size != context.Size)
            {
                subscription.Consumer.Release(context.Size); // middleware replaced the payload, so the slot has the wrong size
                hasReservedSlot = false;
            }

            if (!hasReservedSlot && !subscription.Consumer.TryReserve(message.Size))
            {
                throw new AnswerException(Answer.Refused(TopicInbox.FullReason));
            }

            hasReservedSlot = false;
            return subscription.Consumer.HandleAsync(message, token);
        }
    }
}
