using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip.Messaging;

/// <summary>Sends a message or request to any one member. If a silo refuses it unhandled, another member gets it within the same timeout.</summary>
/// <remarks>An overloaded silo refuses the message while another silo is left to try. At the last silo, the message waits.</remarks>
internal sealed class FailoverSender(INodeContext host, MessageSender sender, SendPath sends, OutboundCalls calls)
{
    public async ValueTask<SendResult> SendAsync(OutboundCall<SendOptions> call, CancellationToken cancellationToken)
    {
        var deadline = host.TimeProvider.GetInstant() + call.Options.Timeout;
        call = call with { Payload = call.Payload.Copy() }; // the caller may reuse its memory before a second attempt
        while (true)
        {
            call = call with { Options = call.Options with { MovesOn = HasChoice(call.Target, call.Type) } };
            var result = await sends.RunAsync(call, cancellationToken).ConfigureAwait(false);
            if (result.Targets is not [{ Outcome: SendOutcome.Refused } refused] || !refused.Reason.IsBeforeHandling())
            {
                return result;
            }

            var others = call.Target.Without(refused.Target.Id);
            var left = TimeLeft(deadline);
            if (left <= TimeSpan.Zero || !MayMoveOnFrom(refused.Target, call.Target, call.Type) || !HasRecipient(others, call.Type))
            {
                return result;
            }

            call = call with { Target = others, Options = call.Options with { Timeout = left } };
        }
    }

    public async Task<MessagePayload> RequestAsync(Target among, int type, MessagePayload payload, RequestOptions options, CancellationToken cancellationToken)
    {
        var deadline = host.TimeProvider.GetInstant() + options.Timeout;
        while (true)
        {
            var chosen = calls.ChooseOne(among, type);

            // An idempotent request that cannot move on is repeated at the same node.
            var mayMoveOn = options.IsIdempotent && MayMoveOnFrom(chosen.Instance, among, type) && HasRecipient(among.Without(chosen.Instance.Id), type);
            var attempt = options with { IsIdempotent = options.IsIdempotent && !mayMoveOn, MovesOn = HasChoice(among, type) };
            try
            {
                return await calls.RequestCoreAsync(chosen.ToTarget(), type, payload, attempt, cancellationToken).ConfigureAwait(false);
            }
            catch (RequestException e) when (MayRepeat(e, mayMoveOn))
            {
                var mayLeave = chosen.RoutingState.IsSilo || MayMoveOnFrom(chosen.Instance, among, type);
                var others = among.Without(chosen.Instance.Id);
                var left = TimeLeft(deadline);
                if (left <= TimeSpan.Zero || !mayLeave || !HasRecipient(others, type))
                {
                    throw;
                }

                among = others;
                options = options with { Timeout = left };
            }
        }
    }

    private static bool MayRepeat(RequestException error, bool isIdempotent) => error switch
    {
        RequestRefusedException refused when refused.Reason.IsBeforeHandling() => true,
        UnknownEncodingException => false,
        RequestRefusedException or MemberUnreachableException or RequestTimeoutException { IsOfSilentSilo: true } => isIdempotent,
        _ => false,
    };

    /// <summary>Whether several silos of a target could answer now.</summary>
    private bool HasChoice(Target target, int type)
    {
        var ready = 0;
        foreach (var recipient in sender.Resolve(target.Candidates, type))
        {
            if (recipient.Preference == RoutingPreference.Ready)
            {
                ready++;
            }

            if (ready > 1)
            {
                return true;
            }
        }

        return false;
    }

    private bool MayMoveOnFrom(NodeInstance node, Target among, int type) =>
        among is LoadBalancedTarget { MovesOnFromAnyMember: true } || sender.RoutingFor(type).StateOf(node).IsSilo;

    private bool HasRecipient(Target target, int type) => sender.Resolve(target.Candidates, type).Any(static recipient => recipient.IsPresent);

    private TimeSpan TimeLeft(Instant deadline) => deadline - host.TimeProvider.GetInstant();
}
