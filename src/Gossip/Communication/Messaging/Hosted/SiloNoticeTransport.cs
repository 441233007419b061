using Gossip.Runtime;
using Gossip.Silos;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>Carries each <see cref="SiloNotice"/> as one of the library's requests.</summary>
internal sealed class SiloNoticeTransport(INodeContext node, MessagingService messaging)
{
    public const int Concurrency = 16;

    private const int RequestType = 42;

    /// <summary>A silent node must not hold up a start or a stop for longer.</summary>
    private static readonly RequestOptions Options = new() { Timeout = TimeSpan.FromSeconds(2), FailsFast = true };

    public Task SendAsync(NodeInstance to, SiloNotice notice, CancellationToken cancellationToken)
    {
        var payload = MessagePayload.FromBytes(WireEncoding.Encode(notice, SiloNotice.Write));
        return messaging.Sender.Requests.RequestAsync(to.Id, RequestType, payload, Options, cancellationToken).AsTask();
    }

    public void Serve(SiloNoticeBroadcaster notices) => messaging.Handlers.Add(
        RequestType, MessageVerb.Request, (context, token) => OnRequestAsync(notices, context, token), new() { MaxConcurrency = Concurrency });

    private async ValueTask<MessagePayload> OnRequestAsync(SiloNoticeBroadcaster notices, MessageContext context, CancellationToken cancellationToken)
    {
        if (!SiloNotice.TryRead(context.Payload.Encoded.Span, out var notice) || !MayComeFrom(notice, context.Sender))
        {
            throw new AnswerException(Answer.Refused("malformed notice of a silo"));
        }

        await notices.TakeAsync(notice, context.Sender, cancellationToken).ConfigureAwait(false);
        return MessagePayload.Empty;
    }

    /// <summary>A member gets a notice from the silo itself. A client gets it from the members.</summary>
    private bool MayComeFrom(SiloNotice notice, NodeInstance sender) => notice.Silo == sender || !node.SpreadsMetadata;
}
