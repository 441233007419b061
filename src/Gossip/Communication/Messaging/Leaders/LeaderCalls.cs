using System.Runtime.CompilerServices;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>Sends to the leader of an election. While a message is certainly unhandled, it follows the leadership from node to node.</summary>
internal sealed class LeaderCalls(INodeContext node, MessagingService messaging, SendPath sends, OutboundCalls calls)
{
    private readonly KnownLeaders _leaders = new(node, messaging.Elections!);
    private readonly EmptyResults _emptyResults = new();

    public async ValueTask<SendResult> SendAsync(LeaderTarget target, OutboundCall<SendOptions> call, CancellationToken cancellationToken)
    {
        // Only an answer can show that the node no longer leads.
        var options = call.Options with { Delivery = Delivery.Reliable, Election = target.Election, FailsFast = true };
        messaging.Sender.Check(call.Payload, options, cancellationToken);
        call = call with { Payload = call.Payload.Copy() }; // the caller may reuse its memory before a second attempt
        var search = new LeaderResolver(node, messaging, _leaders, target.Election, options.Timeout);
        SendResult? result = null;
        while (await search.NextAsync(cancellationToken).ConfigureAwait(false) is { } leader)
        {
            var attempt = call with { Target = target.For(leader), Options = options with { Timeout = search.TimeLeft } };
            result = await sends.RunAsync(attempt, cancellationToken).ConfigureAwait(false);
            var mayRepeat = result.Targets is [var only] ? IsUnhandled(only.Outcome, only.Reason) : search.IsFirstAnswer;
            if (!mayRepeat)
            {
                break;
            }
        }

        return result ?? _emptyResults.For(search.SelectorDescription, messaging.Silos.Routing);
    }

    public async Task<MessagePayload> RequestAsync(
        LeaderTarget target, int type, MessagePayload payload, RequestOptions options, CancellationToken cancellationToken) =>
        (await AskAsync(target, type, payload, options, cancellationToken).ConfigureAwait(false)).Reply;

    public async IAsyncEnumerable<GatheredReply<TReply>> GatherAsync<TReply>(
        LeaderTarget target,
        int type,
        MessagePayload payload,
        Func<MessagePayload, TReply> decode,
        RequestOptions options,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var answer = await AskAsync(target, type, payload, options, cancellationToken).ConfigureAwait(false);
        GatheredReply<TReply> reply;
        try
        {
            reply = new GatheredReply<TReply>(answer.Target, decode(answer.Reply));
        }
        catch (GossipException error)
        {
            reply = new GatheredReply<TReply>(answer.Target, error);
        }

        yield return reply;
    }

    /// <summary>A new leader may not have added its handler yet, and a former one may have removed it.</summary>
    private static bool IsUnhandled(SendOutcome outcome, FailureReason reason) => outcome switch
    {
        SendOutcome.NoHandler or SendOutcome.Unreachable => true,
        SendOutcome.Refused => reason is FailureReason.NotLeader or FailureReason.Stopping or FailureReason.Restarted,
        _ => false,
    };

    private async Task<GatheredReply<MessagePayload>> AskAsync(
        LeaderTarget target, int type, MessagePayload payload, RequestOptions options, CancellationToken cancellationToken)
    {
        messaging.ThrowIfStopping();
        MessageLimits.Check(payload, options.Headers, options.Timeout, messaging.Types.MessageLimit);
        var search = new LeaderResolver(node, messaging, _leaders, target.Election, options.Timeout);
        var each = options with
        {
            Election = target.Election,
            FailsFast = true,
            IsIdempotent = false,
            WaitsForSilentSilos = options.WaitsForSilentSilos && !options.IsIdempotent,
        };
        RequestException? failure = null;
        while (await search.NextAsync(cancellationToken).ConfigureAwait(false) is { } leader)
        {
            try
            {
                var to = target.For(leader) is FilteredTarget narrowed ? calls.ChooseOne(narrowed, type).ToTarget() : leader;
                var reply = await calls.RequestCoreAsync(to, type, payload, each with { Timeout = search.TimeLeft }, cancellationToken).ConfigureAwait(false);
                return new GatheredReply<MessagePayload>(search.Leader, reply);
            }
            catch (RequestException e)
            {
                failure = e;
                if (!MayRepeat(e, options.IsIdempotent, search))
                {
                    break;
                }
            }
        }

        return new GatheredReply<MessagePayload>(
            search.Leader, failure ?? new MemberUnreachableException(search.SelectorDescription.Explain(messaging.Silos.Routing)));
    }

    private static bool MayRepeat(RequestException error, bool isIdempotent, LeaderResolver search) => error switch
    {
        { Target.Id.IsNone: true } => search.IsFirstAnswer,
        NoHandlerException or MemberUnreachableException { IsUnsent: true } => true,
        RequestRefusedException refused when IsUnhandled(SendOutcome.Refused, refused.Reason) => true,
        UnknownEncodingException => false,
        RequestRefusedException or MemberUnreachableException or RequestTimeoutException { IsOfSilentSilo: true } => isIdempotent,
        _ => false,
    };
}
