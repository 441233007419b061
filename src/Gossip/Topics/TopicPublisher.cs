using System.Collections.Immutable;
using System.Diagnostics;
using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Topics;

/// <summary>
/// Publishes messages: finds the subscribers, encodes the publication once for all of them, and sends it. If the node chosen for a queue group
/// definitely did not handle the publication, the group's next node is tried, until the timeout expires.
/// </summary>
internal sealed class TopicPublisher(
    INodeContext host,
    MessageSender sender,
    LocalSubscriptions local,
    LocalPublications localPublications,
    InterestTracker tracker,
    MessageTypeRegistry types,
    TopicCounters counters)
{
    private long _lastLocalMessageId;

    public async ValueTask<PublishResult> PublishAsync(string topic, int type, MessagePayload payload, SendOptions options, CancellationToken cancellationToken)
    {
        MessageLimits.Check(payload, options.Headers, options.Timeout);
        cancellationToken.ThrowIfCancellationRequested();
        var started = host.TimeProvider.GetTicks();
        await tracker.CatchUpAsync(options.Timeout / 2, cancellationToken).ConfigureAwait(false);
        var progress = new PublicationProgress(CreatePlan(topic));
        counters.CountPublished();
        for (var isFirstRound = true; progress.Next() is { Count: > 0 } messages; isFirstRound = false)
        {
            var remaining = options.Timeout - host.TimeProvider.Since(started);
            if (remaining <= TimeSpan.Zero)
            {
                if (isFirstRound)
                {
                    progress.ReportUnsent(messages, $"the timeout of {options.Timeout} expired before the publication was sent");
                }

                break;
            }

            var publication = new Publication(topic, type, payload, GroupsOnly: false, []);
            var running = StartSends(publication, messages, options with { Timeout = remaining }, cancellationToken);
            foreach (var (message, answers) in messages.Zip(await Task.WhenAll(running).ConfigureAwait(false)))
            {
                foreach (var (node, (instance, outcome, error)) in answers)
                {
                    progress.Report(message, node, outcome, error, instance);
                }
            }
        }

        counters.CountFailovers(progress.Failovers);
        return progress.Result;
    }

    private PublicationPlan CreatePlan(string topic)
    {
        var view = host.View;
        List<Subscriber> found = [];
        local.Match(topic, view.Local.Instance, found);
        tracker.Match(topic, found);
        var start = unchecked((int)view.Local.Id.LowBits); // offsets the round-robin, so that publishers do not all start with the same subscriber
        return PublicationPlan.Create(found, StateOf, group => unchecked(start + tracker.NextRoundRobinIndex(group)));

        MemberState StateOf(NodeInstance instance) =>
            view.Find(instance.Id) is not { } member || member.Instance != instance ? MemberState.Left
            : member is { IsLocal: true, State: MemberState.Joining } ? MemberState.Alive
            : member.State;
    }

    private List<Task<ImmutableArray<(NodeInstance Node, TargetResult Result)>>> StartSends(
        Publication publication, IReadOnlyList<PublicationMessage> messages, SendOptions options, CancellationToken cancellationToken)
    {
        List<Task<ImmutableArray<(NodeInstance Node, TargetResult Result)>>> running = [];
        (PublicationMessage Message, MessagePayload Payload)? last = null;
        List<(PublicationMessage Message, Publication Publication, MessagePayload? Payload)> prepared = [];
        foreach (var message in messages)
        {
            // All messages are encoded, and their sizes checked, before the first one is sent.
            var content = publication with { GroupsOnly = message.GroupsOnly, GroupRecipients = message.GroupRecipients };
            MessagePayload? payload = null;
            if (message.Nodes.Any(node => node != host.Self))
            {
                payload = last is { } before && before.Message.GroupRecipients == message.GroupRecipients && before.Message.GroupsOnly == message.GroupsOnly
                    ? before.Payload
                    : MessagePayload.FromBytes(content.Encode());
                MessageLimits.CheckPayload(payload.Value);
                last = (message, payload.Value);
            }

            prepared.Add((message, content, payload));
        }

        foreach (var (message, content, payload) in prepared)
        {
            running.Add(SendAsync(message, content, payload, options with { FailsFast = message.CanFailOver }, cancellationToken));
        }

        return running;
    }

    private async Task<ImmutableArray<(NodeInstance Node, TargetResult Result)>> SendAsync(
        PublicationMessage message, Publication publication, MessagePayload? payload, SendOptions options, CancellationToken cancellationToken)
    {
        var self = host.Self;
        var localDelivery = message.Nodes.Contains(self) ? DeliverLocallyAsync(publication, self, options, cancellationToken) : null;
        var results = ImmutableArray.CreateBuilder<(NodeInstance, TargetResult)>(message.Nodes.Length);
        if (payload is { } bytes)
        {
            var others = message.Nodes.Where(node => node != self).ToArray();
            var sent = await sender.SendAsync(Target.Nodes(others.Select(static node => node.Id)), TopicMessage.Publication, bytes, options, cancellationToken)
                .ConfigureAwait(false);
            var byId = sent.Targets.ToDictionary(static result => result.Target.Id);
            results.AddRange(others.Select(node => (node, byId[node.Id])));
        }

        if (localDelivery is not null)
        {
            var answer = await localDelivery.ConfigureAwait(false);
            results.Add((self, new TargetResult(self, answer.Outcome, answer.Error)));
        }

        return results.DrainToImmutable();
    }

    private async Task<Answer> DeliverLocallyAsync(Publication publication, NodeInstance self, SendOptions options, CancellationToken cancellationToken)
    {
        using var activity = GossipTracing.StartSend("gossip.send", TopicMessage.Publication, ActivityKind.Producer);
        var message = new MessageContext(types)
        {
            Sender = self,
            Type = TopicMessage.Publication,
            Verb = MessageVerb.Message,
            Id = (ulong)Interlocked.Increment(ref _lastLocalMessageId),
            Created = host.TimeProvider.GetUtcNow(),
            Delivery = options.Delivery,
            Headers = GossipTracing.Inject(activity, options.Headers) ?? MessageLimits.EmptyHeaders,
            Payload = publication.Payload,
        };
        try
        {
            var localPublication = publication with { GroupRecipients = [.. publication.GroupRecipients.Where(recipient => recipient.Node == self.Id)] };
            var answer = await localPublications.DeliverAsync(localPublication, message, options.Timeout, cancellationToken).ConfigureAwait(false);
            GossipTracing.SetOutcome(activity, answer.Outcome, answer.Error);
            return answer;
        }
        catch (Exception e)
        {
            GossipTracing.Fail(activity, e);
            throw;
        }
    }
}
