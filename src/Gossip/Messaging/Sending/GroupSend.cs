using System.Collections.Immutable;
using Gossip.Silos;

namespace Gossip.Messaging;

/// <summary>Applies the <see cref="Standing"/> of each recipient to a message for a group, so that no start or stop delays or fails it.</summary>
/// <remarks>This decides which recipients a result lists. <see cref="HandledRule"/> later decides whether that result is good enough.</remarks>
internal static class GroupSend
{
    /// <summary>Separates the recipients that the sender does not wait for. If there is no other, it does wait, so that no result is empty.</summary>
    public static ImmutableArray<Target.Recipient> Awaited(ImmutableArray<Target.Recipient> all, out ImmutableArray<Target.Recipient> bystanders)
    {
        var awaited = all.RemoveAll(static recipient => recipient.Standing.IsBystander); // usually the same array
        if (awaited.IsEmpty || awaited.Length == all.Length)
        {
            bystanders = [];
            return all;
        }

        bystanders = all.RemoveAll(static recipient => !recipient.Standing.IsBystander);
        return awaited;
    }

    /// <summary>Gets the options for the copies to bystanders. No caller waits for those, so nothing else limits their number.</summary>
    public static SendOptions ForBystanders(SendOptions options) => options with
    {
        WhenFull = QueueFullMode.Fail,
        Timeout = options.Timeout < MessageLimits.DefaultTimeout ? options.Timeout : MessageLimits.DefaultTimeout,
    };

    /// <summary>Whether an outcome only shows that a silo has begun to stop since the message was sent. A handler's exception always counts.</summary>
    public static bool IsExcused(Standing standing, SendOutcome outcome, string? error) => outcome switch
    {
        SendOutcome.Handled or SendOutcome.Sent or SendOutcome.Failed => false,
        SendOutcome.Refused when error == Refusal.Stopping => standing.IsSilo, // the refusal can arrive before the notice
        _ => standing.IsExcused,
    };

    /// <summary>Leaves the excused silos out of a failed result, unless nothing else would remain.</summary>
    public static SendResult WithoutExcused(SendResult result, Audience audience)
    {
        var counted = result.Targets.RemoveAll(each => IsExcused(audience.StandingOf(each.Target), each.Outcome, each.Error));
        return counted.IsEmpty ? result : new(counted);
    }
}
