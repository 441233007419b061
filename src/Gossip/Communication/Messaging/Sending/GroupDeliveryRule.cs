using System.Collections.Immutable;
using Gossip.Silos;

namespace Gossip.Messaging;

/// <summary>Applies the <see cref="RoutingState"/> of each recipient to a message for a group, so that no start or stop delays or fails it.</summary>
/// <remarks>This decides which recipients a result lists. <see cref="SendResultValidator"/> later decides whether that result is good enough.</remarks>
internal static class GroupDeliveryRule
{
    /// <summary>Separates the recipients that the sender does not wait for. If there is no other, it does wait, so that no result is empty.</summary>
    public static ImmutableArray<Target.Recipient> Awaited(ImmutableArray<Target.Recipient> all, out ImmutableArray<Target.Recipient> notAwaited)
    {
        var awaited = all.RemoveAll(static recipient => !recipient.RoutingState.IsAwaited); // usually the same array
        if (awaited.IsEmpty || awaited.Length == all.Length)
        {
            notAwaited = [];
            return all;
        }

        notAwaited = all.RemoveAll(static recipient => recipient.RoutingState.IsAwaited);
        return awaited;
    }

    /// <summary>Gets the options for the copies that are not awaited. No caller waits for those, so nothing else limits their number.</summary>
    public static SendOptions ForNotAwaited(SendOptions options) => options with
    {
        WhenFull = QueueFullMode.Fail,
        Timeout = options.Timeout < MessageLimits.DefaultTimeout ? options.Timeout : MessageLimits.DefaultTimeout,
    };

    /// <summary>Whether an outcome only shows that a silo has begun to stop since the message was sent. A handler's exception always counts.</summary>
    public static bool IsIgnoredFailure(RoutingState state, SendOutcome outcome, FailureReason reason) => outcome switch
    {
        SendOutcome.Handled or SendOutcome.Sent or SendOutcome.Failed => false,
        SendOutcome.Refused when reason == FailureReason.Stopping => state.IsSilo, // the refusal can arrive before the notice
        _ => state.IgnoresFailure,
    };

    /// <summary>Whether gossip had declared a recipient dead before the send, and Orleans has confirmed that since. A later send would skip it.</summary>
    public static bool WasDeadBefore(NodeInstance target, ImmutableArray<Target.Recipient> recipients, RoutingSnapshot routing) =>
        routing.StateOf(target).IsGone && recipients.Any(recipient => recipient.Instance == target && recipient.RoutingState.IsPresumedDead);

    /// <summary>Leaves the silos that <see cref="WasDeadBefore"/> out of a result, if another recipient has handled the message.</summary>
    public static SendResult WithoutEarlierDeaths(SendResult result, ImmutableArray<Target.Recipient> recipients, RoutingSnapshot routing)
    {
        var counted = result.Targets.RemoveAll(each => each.Outcome == SendOutcome.Left && WasDeadBefore(each.Target, recipients, routing));
        return counted.Length < result.Targets.Length && counted.Any(static each => each.Succeeded) ? new(counted) : result;
    }

    /// <summary>Leaves the ignored failures out of a failed result, unless nothing else would remain.</summary>
    public static SendResult WithoutIgnoredFailures(SendResult result, RoutingSnapshot routing)
    {
        var counted = result.Targets.RemoveAll(each => IsIgnoredFailure(routing.StateOf(each.Target), each.Outcome, each.Reason));
        return counted.IsEmpty ? result : new(counted);
    }
}
