using System.Collections.Immutable;
using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip.Messaging;

/// <summary>
/// Checks a message, chooses the nodes of its <see cref="Target"/>, and passes it to the <see cref="MessageSender"/>. For a group, such as a tag, it applies
/// the <see cref="GroupDeliveryRule"/> before and after.
/// </summary>
internal sealed class TargetSender(INodeContext host, SiloDirectory silos, MessageSender sender, BestEffortSender bestEffort, LocalDelivery own)
{
    private readonly EmptyResults _emptyResults = new();

    private Func<SendResult, SendResult> FailureFilter => field ??= WithoutIgnoredFailures;

    /// <summary>Sends a message, and may take over its measurement. Bad input throws at once, not through the returned task.</summary>
    public ValueTask<SendResult> SendAsync(
        Target target, int type, in MessagePayload payload, SendOptions options, ref CallMeasurement measurement, CancellationToken cancellationToken)
    {
        sender.Check(payload, options, cancellationToken);
        return target switch
        {
            { SingleNodeId: { IsNone: false } id } => sender.SendToNodeAsync(id, type, payload, options, ref measurement, cancellationToken),
            _ when ReferenceEquals(target, Target.Clients) => SendToClientsAsync(type, payload, options, cancellationToken),
            _ => SendToSelectedAsync(target, type, payload, options, ref measurement, cancellationToken),
        };
    }

    /// <summary>The payload is copied, because it is read after the members have answered, and the caller may reuse its memory before.</summary>
    private ValueTask<SendResult> SendToClientsAsync(int type, in MessagePayload payload, SendOptions options, CancellationToken cancellationToken) =>
        new(new ClientFanOut(host, sender, type, payload.Copy(), options, cancellationToken).SendAsync());

    private ValueTask<SendResult> SendToSelectedAsync(
        Target target, int type, in MessagePayload payload, SendOptions options, ref CallMeasurement measurement, CancellationToken cancellationToken)
    {
        var recipients = sender.Resolve(target, type);
        if (target.IsGroup && options.Delivery == Delivery.Reliable)
        {
            recipients = GroupDeliveryRule.Awaited(recipients, out var notAwaited);
            SendWithoutWaiting(notAwaited, type, payload, options);
        }

        if (recipients.IsEmpty)
        {
            return new(sender.SkipsSender(target, type) ? SendResult.WithoutSender : _emptyResults.For(target.SelectorDescription, sender.RoutingFor(type)));
        }

        if (target.IsAll && recipients is not [{ IsLocal: true }])
        {
            return BroadcastAsync(recipients, type, payload, options, cancellationToken);
        }

        var filter = FilterFor(target, type, recipients);
        return sender.SendToRecipientsAsync(recipients.AsSpan(), type, payload, options, filter, ref measurement, cancellationToken);
    }

    private void SendWithoutWaiting(ImmutableArray<Target.Recipient> recipients, int type, in MessagePayload payload, SendOptions options)
    {
        foreach (var recipient in recipients)
        {
            CallMeasurement none = default;
            _ = SendAsync(recipient.ToTarget(), type, payload.Copy(), GroupDeliveryRule.ForNotAwaited(options), ref none, CancellationToken.None).AsTask();
        }
    }

    private Func<SendResult, SendResult> FilterFor(Target target, int type, ImmutableArray<Target.Recipient> recipients)
    {
        if (!target.IsGroup || !MessageTypeNumber.IsApplication(type))
        {
            return MessageSender.Unchanged;
        }

        return recipients.Any(static recipient => recipient.RoutingState.IsPresumedDead) ? CreateDeathFilter(recipients) : FailureFilter;
    }

    /// <summary>A method of its own, so that other sends allocate no closure.</summary>
    private Func<SendResult, SendResult> CreateDeathFilter(ImmutableArray<Target.Recipient> recipients) =>
        result => WithoutIgnoredFailures(GroupDeliveryRule.WithoutEarlierDeaths(result, recipients, silos.Routing));

    private SendResult WithoutIgnoredFailures(SendResult result)
    {
        if (result.Succeeded)
        {
            return result;
        }

        var routing = silos.Routing;
        var counted = GroupDeliveryRule.WithoutIgnoredFailures(result, routing);
        SendResultValidator.RecordView(counted, routing.View);
        return counted;
    }

    private async ValueTask<SendResult> BroadcastAsync(
        ImmutableArray<Target.Recipient> to, int type, MessagePayload payload, SendOptions options, CancellationToken token)
    {
        var sending = options.Delivery == Delivery.Reliable
            ? sender.SendToRecipientsAsync(to.AsSpan(), type, payload, options, token)
            : SpreadAsync(to, type, payload, options, token);
        var result = await sending.ConfigureAwait(false);
        var filter = FilterFor(Target.All, type, to);
        if (host.Hooks.Wants(typeof(BroadcastSent)))
        {
            var others = result.Targets.RemoveAll(each => each.Target.Id == host.Self.Id);
            host.Hooks.Publish(new BroadcastSent(type, payload.Size, filter(others == result.Targets ? result : new(others))));
        }

        return filter(result);
    }

    /// <summary>Sends a best-effort message to all members: by gossip if it can, and otherwise to each.</summary>
    private async ValueTask<SendResult> SpreadAsync(
        ImmutableArray<Target.Recipient> to, int type, MessagePayload payload, SendOptions options, CancellationToken token)
    {
        var others = to.RemoveAll(static recipient => recipient.IsLocal);
        var here = others.Length < to.Length ? own.Post(type, payload, options).Targets : [];
        var there = await bestEffort.TryBroadcastAsync(type, BundleFormat.Close(payload), options, token).ConfigureAwait(false) is { } outcome
                ? [.. others.Select(recipient => new TargetResult(recipient.Instance, outcome.Outcome, outcome.Error))]
                : (await sender.SendToRecipientsAsync(others.AsSpan(), type, payload, options, token).ConfigureAwait(false)).Targets;
        return new(there.InsertRange(to.TakeWhile(static recipient => !recipient.IsLocal).Count(), here));
    }
}
