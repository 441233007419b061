using Gossip.Engine;
using Gossip.Runtime;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>A silo's word that it begins to serve, or stops. <paramref name="Subscriptions"/> is the version of its subscriptions to topics.</summary>
[WireMessage]
internal sealed partial record SiloNotice([Field(1)] NodeInstance Silo, [Field(2)] bool IsStopping, [Field(3)] ulong Subscriptions);

/// <summary>
/// Tells all members, and through them their clients, before this silo begins to serve or stops. Gossip and Orleans' membership would tell them only
/// afterwards, and a message in between would miss a serving silo, or wait for a stopped one.
/// </summary>
internal sealed class SiloNotices(INodeContext host, MessageSender sender)
{
    public const int Concurrency = 16;

    private const int RequestType = 42;

    /// <summary>Enough for a client's next poll. A silent node must not hold up a start or a stop for longer.</summary>
    private static readonly RequestOptions Options = new() { Timeout = TimeSpan.FromSeconds(2), FailsFast = true };

    /// <summary>Gets the version of this node's subscriptions.</summary>
    public Func<ulong> OwnSubscriptions { get; set; } = static () => 0;

    /// <summary>Fetches a member's subscriptions, unless this node has that version. Only members have confirmed them, and clients publish too.</summary>
    public Func<NodeInstance, ulong, Task> LearnSubscriptionsAsync { get; set; } = static (_, _) => Task.CompletedTask;

    public void Serve(HandlerTable handlers) => handlers.Add(RequestType, MessageVerb.Request, OnNoticeAsync, new() { MaxConcurrency = Concurrency });

    public Task GiveAsync(bool isStopping, CancellationToken cancellationToken)
    {
        var notice = new SiloNotice(host.Self, isStopping, isStopping ? 0 : OwnSubscriptions());
        var members = host.View.Present.Where(static member => !member.IsLocal && member.FeatureFlags.HasFlag(NodeFeatures.SiloMessages));
        return Task.WhenAll(TakeAsync(notice, cancellationToken), TellAsync(members.Select(static member => member.Instance), notice, cancellationToken));
    }

    private async ValueTask<MessagePayload> OnNoticeAsync(MessageContext context, CancellationToken cancellationToken)
    {
        if (!SiloNotice.TryRead(context.Payload.Encoded.Span, out var notice) || (host.SpreadsFacts && notice.Silo != context.Sender))
        {
            throw new AnswerException(Answer.Refused("malformed notice of a silo"));
        }

        // A sender needs the silo's tags, too.
        await host.Views.WaitForAsync(view => notice.IsStopping || Knows(view), cancellationToken).ConfigureAwait(false);
        await Task.WhenAll(TakeAsync(notice, cancellationToken), LearnSubscriptionsAsync(notice.Silo, notice.Subscriptions)).ConfigureAwait(false);
        return MessagePayload.Empty;

        bool Knows(ClusterView view) => view.Find(notice.Silo.Id) is { IsPresent: true, AwaitsFacts: false } member && member.Instance == notice.Silo;
    }

    private Task TakeAsync(SiloNotice notice, CancellationToken cancellationToken)
    {
        host.Silos.TakeNotice(notice.Silo, notice.IsStopping ? SiloRole.Stopping : SiloRole.Serving);
        var clients = host.ClientDirectory.List(polling: true).Where(client => host.ClientDirectory.Supports(client, NodeFeatures.SiloMessages));
        return TellAsync(clients, notice, cancellationToken);
    }

    private async Task TellAsync(IEnumerable<NodeInstance> nodes, SiloNotice notice, CancellationToken cancellationToken)
    {
        var payload = MessagePayload.FromBytes(WireEncoding.Encode(notice, SiloNotice.Write));
        await Task.WhenAll(nodes.Select(node => sender.RequestAsync(node.Id, RequestType, payload, Options, cancellationToken).AsTask())).ConfigureAwait(false);
    }
}
