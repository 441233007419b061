using System.Collections.Immutable;
using Gossip.Engine;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>Decides which recipients of a message to a group count for its result: all but the silos that start or stop.</summary>
internal static class Audience
{
    /// <summary>Gets the view that selects the recipients of a type. Libraries, such as the cache, keep the quicker verdict of gossip.</summary>
    public static ClusterView ViewFor(this INodeContext host, int type) =>
        type is >= MessageTypeNumber.Unregistered or MessageTypeNumber.Publication ? host.Silos.View : host.View;

    /// <summary>Whether a sender goes on without the answer of a member.</summary>
    public static bool IsBystander(ClusterMember? member) => member?.Role is SiloRole.Starting or SiloRole.Stopping or SiloRole.Dead;

    /// <summary>Separates the recipients that the sender does not wait for. If there is no other, it does wait, so that no result is empty.</summary>
    public static ImmutableArray<Target.Recipient> Awaited(ImmutableArray<Target.Recipient> all, out ImmutableArray<Target.Recipient> bystanders)
    {
        var awaited = all.RemoveAll(static recipient => IsBystander(recipient.Member)); // usually the same array
        bystanders = awaited.IsEmpty || awaited.Length == all.Length ? [] : all.RemoveAll(static recipient => !IsBystander(recipient.Member));
        return awaited.IsEmpty ? all : awaited;
    }

    /// <summary>Gets the options for the copies to bystanders. No caller waits for those, so nothing else limits their number.</summary>
    public static SendOptions ForBystanders(SendOptions options) => options with
    {
        WhenFull = QueueFullMode.Fail,
        Timeout = options.Timeout < MessageLimits.DefaultTimeout ? options.Timeout : MessageLimits.DefaultTimeout,
    };

    /// <summary>Whether a failure only shows that a silo has begun to stop since the message was sent. A handler's exception always counts.</summary>
    public static bool Excuses(this SiloRoster silos, NodeInstance target, SendOutcome outcome, string? error) =>
        outcome is not (SendOutcome.Handled or SendOutcome.Sent or SendOutcome.Failed) && silos.RoleOf(target) switch
        {
            SiloRole.None => false,
            SiloRole.Stopping => true,
            _ => outcome == SendOutcome.Refused && error == Refusal.Stopping,
        };

    /// <summary>Leaves the excused silos out of a result, unless nothing else would remain.</summary>
    public static SendResult Excuse(this SiloRoster silos, SendResult result) => result.Succeeded ? result : ExcuseFailures(silos, result);

    private static SendResult ExcuseFailures(SiloRoster silos, SendResult result)
    {
        var counted = result.Targets.RemoveAll(each => silos.Excuses(each.Target, each.Outcome, each.Error));
        var judged = counted.IsEmpty ? result : new(counted);
        HandledRule.NoteView(judged, silos.View);
        return judged;
    }
}
