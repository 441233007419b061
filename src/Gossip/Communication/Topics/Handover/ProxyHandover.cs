using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Topics;

/// <summary>
/// Hands the clients of a stopping member over to other members, the successors. First the clients subscribe there, then the publishers stop sending here,
/// and then this member forwards the rest. So each publication takes at least one of the two paths, and <see cref="ProxyReceiver"/> drops second copies.
/// </summary>
internal sealed class ProxyHandover(INodeContext host, MessagingService messages, ClientProxies proxies, InterestTracker tracker, RouteReferenceCounter readers)
{
    /// <summary>The share of the timeout at which a step ends, so that one silent node cannot use up the time of the later steps.</summary>
    private const double MoveShare = 0.6;

    /// <inheritdoc cref="MoveShare"/>
    private const double RedirectShare = 0.9;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    private volatile object? _redirected; // this node's NodeInstance, and not a flag, so that a rejoin with a new generation resets it

    private IEnumerable<NodeId> OtherMembers =>
        host.View.Members.Where(static member => member is { IsLocal: false, State: MemberState.Alive }).Select(static member => member.Id);

    /// <summary>Runs the handover. It must precede the announcement that the member leaves, which ends publications to it. Never throws.</summary>
    public async Task RunAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        var clients = proxies.Close();
        var startedAt = host.TimeProvider.GetInstant();
        if (clients.Length == 0 || !OtherMembers.Any())
        {
            return;
        }

        try
        {
            var moves = await Task.WhenAll(clients.Select(client => RequestAsync(client.Id, TopicMessage.MoveSubscriptions, OtherMembers, MoveShare)))
                .ConfigureAwait(false);
            _redirected = host.Self;
            var successors = moves.SelectMany(static move => move).ToHashSet();

            // A stopping client publishes no more, and may end before it has replied.
            var publishers = OtherMembers.Concat(messages.ClientPeers.Where(client => !proxies.IsStopping(client)));
            await Task.WhenAll(publishers.Select(node => RequestAsync(node, TopicMessage.Redirect, successors, RedirectShare))).ConfigureAwait(false);
            await readers.WaitAsync(host.TimeProvider, cancellationToken).ConfigureAwait(false);
            await Task.WhenAll(clients.Select(FinishAsync)).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The stop was cut short.
        }

        TimeSpan TimeLeft(double share) => (timeout * share) - host.TimeProvider.Since(startedAt);

        async Task<NodeId[]> RequestAsync(NodeId node, int type, IEnumerable<NodeId> members, double share)
        {
            var options = new RequestOptions { Timeout = new(Math.Clamp(TimeLeft(share).Ticks, 1, MessageLimits.DefaultTimeout.Ticks)), FailsFast = true };
            var (_, answer) = await messages.Sender.Requests.RequestAsync(node, type, MemberList.Encode(members), options, cancellationToken)
                .ConfigureAwait(false);
            return MemberList.Read(answer.Reply) ?? [];
        }

        async Task FinishAsync(NodeInstance client)
        {
            while (proxies.IsForwardingTo(client))
            {
                if (TimeLeft(1) <= TimeSpan.Zero)
                {
                    return; // the drain forwards the rest
                }

                await Task.Delay(PollInterval, host.TimeProvider, cancellationToken).ConfigureAwait(false);
            }

            await RequestAsync(client.Id, TopicMessage.ForwardingEnded, [], share: 1).ConfigureAwait(false);
        }
    }

    /// <summary>Refuses a publisher that comes too late to be redirected. It then asks the other members again.</summary>
    public void ThrowIfRedirected()
    {
        if (host.Self.Equals(_redirected))
        {
            throw new AnswerException(Answer.Refused(Refusal.Stopping));
        }
    }

    /// <summary>Switches this publisher to the successors of a stopping member. Replies when that member has received the last publication.</summary>
    public async ValueTask<MessagePayload> OnRedirectAsync(MessageContext context, CancellationToken cancellationToken)
    {
        await tracker.ReplaceAsync(context.Sender, MemberList.ReadOrRefuse(context), cancellationToken).ConfigureAwait(false);
        await readers.WaitAsync(host.TimeProvider, cancellationToken).ConfigureAwait(false);

        // The reply would overtake publications that wait for the send window. This empty message queues behind them, so it serves as a barrier.
        await messages.Sender.SendAsync(context.Sender.Id, TopicMessage.Redirect, MessagePayload.Empty, SendOptions.Default, cancellationToken)
            .ConfigureAwait(false);
        return MessagePayload.Empty;
    }
}
