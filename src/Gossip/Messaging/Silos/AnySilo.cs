using Gossip.Engine;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>Sends a message or request to any one member. If a silo refuses it unhandled, another member gets it within the same timeout.</summary>
/// <remarks>A full silo refuses it while another one is left to try. At the last one it waits.</remarks>
internal sealed class AnySilo(INodeContext host, MessageSender sender, SendPath sends, OutboundCalls calls)
{
    public async ValueTask<SendResult> SendAsync(OutboundCall<SendOptions> call, CancellationToken cancellationToken)
    {
        var deadline = host.TimeProvider.GetTicks() + call.Options.Timeout.Ticks;
        call = call with { Payload = call.Payload.Copy() }; // the caller may reuse its memory before a second attempt
        while (true)
        {
            call = call with { Options = call.Options with { MovesOn = HasChoice(call.Target, call.Type) } };
            var result = await sends.RunAsync(call, cancellationToken).ConfigureAwait(false);
            if (result.Targets is not [{ Outcome: SendOutcome.Refused } refused] || !Refusal.IsBeforeHandling(refused.Error)
                || FindOthers(call.Target, refused.Target, call.Type) is not { } others || TimeLeft(deadline) is not { Ticks: > 0 } left)
            {
                return result;
            }

            call = call with { Target = others, Options = call.Options with { Timeout = left } };
        }
    }

    public async Task<MessagePayload> RequestAsync(Target among, int type, MessagePayload payload, RequestOptions options, CancellationToken cancellationToken)
    {
        var deadline = host.TimeProvider.GetTicks() + options.Timeout.Ticks;
        while (true)
        {
            var chosen = calls.ChooseOne(among, type);
            var mayMoveOn = options.IsIdempotent && FindOthers(among, chosen.Instance, type) is not null; // otherwise it is repeated at the same node
            var attempt = options with { IsIdempotent = options.IsIdempotent && !mayMoveOn, MovesOn = HasChoice(among, type) };
            try
            {
                return await calls.RequestCoreAsync(chosen.ToTarget(), type, payload, attempt, cancellationToken).ConfigureAwait(false);
            }
            catch (RequestException e) when (MayRepeat(e, mayMoveOn) && TimeLeft(deadline) is { Ticks: > 0 } left
                && FindOthers(among, chosen.Instance, type, isSilo: chosen.Member?.Role > SiloRole.None) is { } others)
            {
                (among, options) = (others, options with { Timeout = left });
            }
        }
    }

    private static bool MayRepeat(RequestException error, bool isIdempotent) => error is RequestRefusedException refused
        ? Refusal.IsBeforeHandling(refused.Reason) || (isIdempotent && error is not UnknownEncodingException)
        : isIdempotent && error is MemberUnreachableException;

    /// <summary>Whether several silos of a target could answer now.</summary>
    private bool HasChoice(Target target, int type)
    {
        var ready = 0;
        foreach (var recipient in sender.Resolve(target is OneOf oneOf ? oneOf.Among : target, type))
        {
            if (OneOf.IsFirstChoice(recipient.Member) && ++ready > 1)
            {
                return true;
            }
        }

        return false;
    }

    private Target? FindOthers(Target among, NodeInstance tried, int type, bool isSilo = false) =>
        (isSilo || host.Silos.RoleOf(tried) != SiloRole.None) && among.Without(tried.Id) is var others
            && sender.Resolve(others, type).Any(static other => other.IsPresent) ? others : null;

    private TimeSpan TimeLeft(long deadline) => TimeSpan.FromTicks(deadline - host.TimeProvider.GetTicks());
}
