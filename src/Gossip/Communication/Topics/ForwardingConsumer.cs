using Gossip.Messaging;

namespace Gossip.Topics;

/// <summary>Forwards publications to a client, in the order of each publisher. It does not wait for one to be handled before it sends the next.</summary>
internal sealed class ForwardingConsumer : TopicConsumer
{
    /// <summary>
    /// The share of the publisher's timeout that the client gets. The rest lets this member report a slow client before the publisher times out. A
    /// smaller share would fail calls that end in time.
    /// </summary>
    private const double ShareOfTimeout = 0.98;

    public ForwardingConsumer(MessageSender sender, ForwardingPath path, string? group)
        : base($"client {path.Client.ToKey()}", static (_, _) => default, InOrder)
    {
        Path = path;
        OrdersOnlyStart = true;
        OnlyForwards = true;
        Run = (context, token) => ForwardAsync(sender, path.Client, group, context, token);
    }

    public ForwardingPath Path { get; }

    public NodeInstance Client => Path.Client;

    private async ValueTask<MessagePayload> ForwardAsync(
        MessageSender sender, NodeInstance client, string? group, MessageContext context, CancellationToken cancellationToken)
    {
        if (context.Sender == client && group is null)
        {
            return default; // the client published it, and has passed it to its own subscriptions
        }

        var payload = BundleFormat.Close(context.Payload);
        var publication = new Publication(
            context.Topic!, context.Type, payload, GroupsOnly: group is not null, group is null ? [] : [new GroupRecipient(group, client.Id)])
        {
            Origin = context.Sender,
            Number = context.PublicationNumber,
            ValueType = context.ValueType,
        };
        var options = new SendOptions { Delivery = context.Delivery, Headers = context.Headers, FailsFast = true, Topic = context.Topic };
        if (context.Wait.IsAllowed)
        {
            var wait = sender.TimeToWaitAt(client, context.Wait.Deadline) * ShareOfTimeout;
            IsLimitedByClient = wait > TimeSpan.Zero; // a client that lets no message wait refuses the excess, so this member must set the limit
            if (wait > options.Timeout)
            {
                options = options with { Timeout = wait };
            }
        }

        var result = await Path.SendAsync(MessagePayload.FromBytes(publication.Encode()), options, cancellationToken).ConfigureAwait(false);
        return result.Targets[0] switch
        {
            { Succeeded: true } => default,
            { Outcome: SendOutcome.Unreachable } => throw new AnswerException(Answer.Refused($"client {client} cannot be reached")),
            { Outcome: SendOutcome.TimedOut or SendOutcome.Left } uncertain =>
                throw new AnswerException(new Answer(SendOutcome.Failed, $"client {client}: {uncertain.Error}")),
            var answered => throw new AnswerException(new Answer(answered.Outcome, answered.Error)),
        };
    }
}
