using System.Collections.Immutable;
using Gossip.Runtime;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>The part of <see cref="Target.Clients"/> that each member plays: it lists its clients, and sends a message to some of them.</summary>
internal sealed class ClientForwarder(INodeContext host, MessageSender sender)
{
    /// <summary>The most messages of other nodes that are forwarded at the same time. Each waits for the handlers of the clients.</summary>
    public const int Concurrency = 64;

    public void Serve(HandlerTable handlers)
    {
        handlers.Add(ClientList.RequestType, MessageVerb.Request, (_, _) => new(MessagePayload.FromBytes(WireEncoding.Encode(List(), ClientList.Write))));
        var forwarder = new HandlerEntry(OnMessageAsync, new HandlerOptions { MaxConcurrency = Concurrency }) { OnlyForwards = true };
        handlers.Add(ClientMessage.RequestType, MessageVerb.Request, forwarder);
    }

    public ClientList List() => new(host.ClientDirectory.List(polling: true), host.ClientDirectory.List(polling: false));

    /// <summary>Sends to those of the clients that are connected to this node.</summary>
    public async Task<ImmutableArray<TargetResult>> SendAsync(
        IEnumerable<NodeInstance> clients, int type, MessagePayload payload, SendOptions options, CancellationToken cancellationToken)
    {
        var connected = Target.Nodes(clients.Select(static client => client.Id).Where(host.ClientDirectory.Current.ContainsKey));
        sender.Check(payload, options, cancellationToken);
        var recipients = sender.Resolve(connected, type);
        if (recipients.IsEmpty)
        {
            return [];
        }

        var result = await sender.SendToRecipientsAsync(recipients.AsSpan(), type, payload, options, cancellationToken).ConfigureAwait(false);
        foreach (var silent in result.Targets.Where(static target => target.Outcome is SendOutcome.TimedOut or SendOutcome.Unreachable))
        {
            host.ClientDirectory.Check(silent.Target.Id);
        }

        return result.Targets;
    }

    private async ValueTask<MessagePayload> OnMessageAsync(MessageContext context, CancellationToken cancellationToken)
    {
        if (!ClientMessage.TryRead(context.Payload.Encoded.Span, out var message))
        {
            throw new PayloadException("The message for clients is malformed.");
        }

        var options = new SendOptions
        {
            Headers = context.Headers.Count > 0 ? context.Headers : null,
            Delivery = message.Delivery,
            Timeout = message.Timeout,
            WhenFull = message.WhenFull,
            MayCompress = message.MayCompress,
            Origin = new ForwardedOrigin(context.Sender, IsMember: host.View.Find(context.Sender.Id) is not null),
        };
        var payload = BundleFormat.Open((PayloadKind)message.Codec, message.Payload);
        var results = await SendAsync(message.Clients, message.Type, payload, options, cancellationToken).ConfigureAwait(false);
        var outcomes = results.Select(static result =>
            new ClientOutcome(result.Target, result.Outcome, result.Error is { } error ? MessageLimits.Truncate(error, ClientOutcome.MaxErrorBytes) : null));
        return MessagePayload.FromBytes(WireEncoding.Encode(new ClientOutcomes([.. outcomes]), ClientOutcomes.Write));
    }
}
