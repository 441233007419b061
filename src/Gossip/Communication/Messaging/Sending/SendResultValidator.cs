using System.Runtime.CompilerServices;
using Gossip.Primitives;
using Gossip.Silos;

namespace Gossip.Messaging;

/// <summary>Decides whether a result passes <see cref="SendResult.EnsureHandled"/>.</summary>
internal static class SendResultValidator
{
    /// <summary>The view of each result. It is kept outside of <see cref="SendResult"/>, because programs serialize results.</summary>
    private static readonly ConditionalWeakTable<SendResult, ClusterView> Views = [];

    /// <summary>Keeps the view that has the silos' addresses, for the text of a failure.</summary>
    public static void RecordView(SendResult result, ClusterView view) => Views.AddOrUpdate(result, view);

    /// <summary>Gets the text of the exception, or null if the result passes.</summary>
    public static string? FindFailure(SendResult result)
    {
        if (result.SkippedSender)
        {
            return $"The message was not sent, because no other member matches its target: {SendResult.OnlySender}.";
        }

        if (result.IsEmpty)
        {
            var cause = EmptyResults.Explain(result) ?? "Check the tags, and that each silo runs with silo.AddGossip() or silo.UseGossipClustering().";
            return $"The message was not sent, because no node matches its target. {cause}";
        }

        if (result.Targets.Any(MayLack))
        {
            var lacking = result.Targets.Where(MayLack).ToList();
            var names = string.Join(", ", lacking.Select(target => Describe(result, target)));
            var advice = lacking.Select(static target => AdviceFor(target)).Distinct(StringComparer.Ordinal);
            return $"{lacking.Count} of {result.Targets.Length} targets may not have received the message: {names}. {string.Join(' ', advice)}";
        }

        return result.Targets.All(HasEnded)
            ? $"Every target of the message has left or died: {result}. Send it to a running node, if it is safe to handle twice."
            : null;
    }

    private static string Describe(SendResult result, TargetResult target)
    {
        var outcome = SendResult.Describe(target.Target, target.Outcome, target.Error);
        var member = Views.TryGetValue(result, out var view) ? view.Find(target.Target.Id) : null;
        return member is not null && SiloMetadata.AddressOf(member) is { } address ? $"silo {UntrustedText.Clean(address)} with node {outcome}" : outcome;
    }

    private static bool MayLack(TargetResult target) => target.Outcome != SendOutcome.Handled && !HasEnded(target);

    private static bool HasEnded(TargetResult target) => target.Outcome switch
    {
        SendOutcome.Left => target.Reason != FailureReason.SenderForgotten,
        SendOutcome.Refused => target.Reason == FailureReason.Restarted,
        _ => false,
    };

    private static string AdviceFor(TargetResult target) => target.Outcome switch
    {
        SendOutcome.Sent => "Best-effort messages are not acknowledged. Use Delivery.Reliable.",
        SendOutcome.NoHandler => "Add the missing handler.",
        SendOutcome.Failed when target.Reason == FailureReason.Unreadable => "Update the receivers before you send such values.",
        SendOutcome.Failed => "Fix the cause of the handler's exception, or that of a filter before it.",
        _ => "Send the message again, if it is safe to handle twice.",
    };
}
