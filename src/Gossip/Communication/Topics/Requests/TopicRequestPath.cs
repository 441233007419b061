using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Topics;

/// <summary>Sends the application's requests to topics. It tries the nodes that have a handler in turn, until a handler may have begun the request.</summary>
internal sealed class TopicRequestPath(
    INodeContext host,
    MessagingService messaging,
    MessagingOptions limits,
    TopicPublisher publisher,
    InterestTracker tracker,
    TopicRequestDelivery delivery,
    TopicCounters counters) : RequestPath(messaging)
{
    private readonly MessageSender _sender = messaging.Sender;
    private readonly SizeLimit _maxMessage = limits.MessageSizeLimit;
    private readonly TopicRoundRobin _roundRobin = new();

    protected override ValueTask<MessagePayload> Start(
        in OutboundCall<RequestOptions> call, ref CallMeasurement measurement, CancellationToken cancellationToken)
    {
        var announced = TopicRequests.Checked(call.Topic!, isPattern: false);
        MessageLimits.Check(call.Payload, call.Options.Headers, call.Options.Timeout, _maxMessage);
        cancellationToken.ThrowIfCancellationRequested();
        return RequestAsync(announced, Publication.Of(call), call.Options, cancellationToken);
    }

    private async ValueTask<MessagePayload> RequestAsync(string announced, Publication request, RequestOptions options, CancellationToken cancellationToken)
    {
        var deadline = host.TimeProvider.GetInstant() + options.Timeout;
        await tracker.CatchUpAsync(options.Timeout / 2, cancellationToken).ConfigureAwait(false);
        for (var round = 1; ; round++)
        {
            var (node, answer) = await AskInTurnAsync(announced, request, options, deadline, cancellationToken).ConfigureAwait(false);
            if (answer.Outcome == SendOutcome.Handled)
            {
                return answer.Reply;
            }

            var isMissing = answer.Outcome == SendOutcome.NoHandler;
            var neverHadHandler = isMissing && round == 1; // in a later round, the missing handler may be restarting
            var mayRetry = options.IsIdempotent && MayRepeat(answer) && !neverHadHandler;
            var delay = RetrySchedule.AfterFailure(round);
            if (!mayRetry || TimeLeft(deadline) <= delay)
            {
                throw isMissing ? new NoSubscriberException(request.Topic) : answer.ToException(node, request.Type, options.Timeout);
            }

            await Task.Delay(delay, host.TimeProvider, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Asks each node at most once. The outcome is <see cref="SendOutcome.NoHandler"/> only if no node has a handler.</summary>
    private async ValueTask<(NodeInstance Node, Answer Answer)> AskInTurnAsync(
        string announced, Publication request, RequestOptions options, Instant deadline, CancellationToken cancellationToken)
    {
        (NodeInstance Node, Answer Answer) result = (default, new Answer(SendOutcome.NoHandler));
        if (publisher.RouteOf(announced, request.Type).Groups.FirstOrDefault(static group => group.Name == TopicRequests.Group) is not { } nodes)
        {
            return result;
        }

        var turn = unchecked((int)host.Self.Id.LowBits + _roundRobin.Next(announced)); // requesters do not all start with the same node
        for (var attempt = 0; attempt < nodes.Count; attempt++)
        {
            var node = nodes.Candidate(turn, attempt).Instance;
            var rest = options with
            {
                Timeout = TimeLeft(deadline),
                FailsFast = attempt + 1 < nodes.Count,
                MovesOn = nodes.HasReadyAfter(attempt),
                Topic = request.Topic,
            };
            if (rest.Timeout <= TimeSpan.Zero)
            {
                return (node, Answer.NoneWithin(options.Timeout));
            }

            if (attempt > 0)
            {
                counters.Failovers.Add();
            }

            var (target, answer) = node == host.Self
                ? (node, await delivery.RequestOwnAsync(request, rest, cancellationToken).ConfigureAwait(false))
                : await _sender.Requests.RequestAsync(node.Id, TopicMessage.Publication, request.ToPayload(), rest, cancellationToken)
                    .ConfigureAwait(false);
            answer = answer switch
            {
                { Outcome: SendOutcome.Refused, Reason: FailureReason.ClientUnreachable } => answer with { Outcome = SendOutcome.Unreachable },
                { Outcome: SendOutcome.Refused, Reason: FailureReason.ClientLeft } => answer with { Outcome = SendOutcome.Left },
                _ => answer,
            };
            if (answer.Outcome != SendOutcome.NoHandler)
            {
                result = (target, answer);
            }

            var mayFailOver = options.IsIdempotent ? MayRepeat(answer) : TopicRequests.IsNotBegun(answer);
            if (!mayFailOver)
            {
                break;
            }
        }

        return result;
    }

    private static bool MayRepeat(in Answer answer) =>
        answer.Outcome is SendOutcome.NoHandler or SendOutcome.Unreachable or SendOutcome.Left or SendOutcome.Refused
        && answer.Reason != FailureReason.UnknownEncoding;

    private TimeSpan TimeLeft(Instant deadline) => deadline - host.TimeProvider.GetInstant();
}
