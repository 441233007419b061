using Gossip.Messaging;

namespace Gossip.Topics;

/// <summary>Starts the application's publications and requests to a topic, each directly or inside the host's outgoing filters.</summary>
internal sealed class TopicCalls(MessagingService messages, PublicationPath publications, TopicRequestPath requests)
{
    public ValueTask<PublishResult> PublishAsync(string topic, int type, MessagePayload payload, SendOptions? options, CancellationToken cancellationToken)
    {
        Check(topic, type);
        options = messages.Hosted.WithDefaults(type, options);
        if (messages.Limits.Bounds(options.WhenFull))
        {
            options = options with { Topic = topic };
        }

        // The task must not be a pooled one: programs may block on it, or await it twice.
        return publications.RunAsync(new(Target.All, topic, type, payload, options), cancellationToken).Preserve();
    }

    public ValueTask<PublishResult> PublishAsync(FilteredMessage message, int type, SendOptions? options, CancellationToken cancellationToken)
    {
        Check(message.Topic!, type);
        return message.SendAsync(payload => PublishAsync(message.Topic!, type, payload, options, cancellationToken), cancellationToken);
    }

    public ValueTask<MessagePayload> RequestAsync(string topic, int type, MessagePayload payload, RequestOptions? options, CancellationToken cancellationToken)
    {
        Check(topic, type);
        return requests.RunAsync(new(Target.All, topic, type, payload, messages.Hosted.WithDefaults(type, options)), cancellationToken);
    }

    public ValueTask<TReply> RequestAsync<TReply>(
        FilteredMessage message, int type, Func<MessagePayload, TReply> decode, RequestOptions? options, CancellationToken token)
    {
        Check(message.Topic!, type);
        return message.SendAsync(async payload => decode(await RequestAsync(message.Topic!, type, payload, options, token).ConfigureAwait(false)), token);
    }

    private void Check(string topic, int type)
    {
        TopicSyntax.ThrowIfInvalidTopic(topic);
        MessageTypeNumber.Checked(type);
        messages.ThrowIfStopping();
    }
}
