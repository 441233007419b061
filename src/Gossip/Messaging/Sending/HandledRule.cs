namespace Gossip.Messaging;

/// <summary>Decides whether a result passes <see cref="SendResult.EnsureHandled"/>. Pure.</summary>
internal static class HandledRule
{
    /// <summary>Gets the text of the exception, or null if the result passes.</summary>
    public static string? FindFailure(SendResult result)
    {
        if (result.SkippedSender)
        {
            return $"The message was not sent, because no other member matches its target: {SendResult.OnlySender}.";
        }

        if (result.IsEmpty)
        {
            return "The message was not sent, because no node matches its target. Check the tags, and that such a node runs.";
        }

        if (result.Targets.Any(MayLack))
        {
            var lacking = new SendResult([.. result.Targets.Where(MayLack)]);
            var advice = lacking.Targets.Select(static target => AdviceFor(target.Outcome)).Distinct(StringComparer.Ordinal);
            return $"{lacking.Targets.Length} of {result.Targets.Length} targets may lack the message: {lacking}. {string.Join(' ', advice)}";
        }

        return result.Targets.All(HasEnded) ? $"Each target of the message has ended: {result}. Send it to a node that runs, if a repeat does no harm." : null;
    }

    private static bool MayLack(TargetResult target) => target.Outcome != SendOutcome.Handled && !HasEnded(target);

    private static bool HasEnded(TargetResult target) => target.Outcome switch
    {
        SendOutcome.Left => target.Error != Answer.SenderForgotten.Error,
        SendOutcome.Refused => target.Error == Refusal.WrongGeneration,
        _ => false,
    };

    private static string AdviceFor(SendOutcome outcome) => outcome switch
    {
        SendOutcome.Sent => "A best-effort message gets no answer, so use Delivery.Reliable.",
        SendOutcome.NoHandler => "Add the missing handler.",
        SendOutcome.Failed => "Correct the cause of the handler's error.",
        _ => "Send the message again, if a repeat does no harm.",
    };
}
