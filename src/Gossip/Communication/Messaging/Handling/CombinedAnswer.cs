namespace Gossip.Messaging;

/// <summary>
/// Collects the outcomes of a message at several handlers or subscriptions of this node, and answers the sender once: <c>Handled</c> if all handled it,
/// <c>Refused</c> or <c>NoHandler</c> if none began, and otherwise <c>Failed</c>.
/// </summary>
/// <param name="sender">The return path to the sender.</param>
/// <param name="count">The number of handlers.</param>
/// <param name="noun">What an error calls them.</param>
/// <param name="hasGroups">Whether some are in queue groups. Otherwise a handler that has ended meanwhile misses nothing, and does not count.</param>
/// <param name="counters">The counters.</param>
internal sealed class CombinedAnswer(AnswerPath sender, int count, string noun, bool hasGroups, MessagingCounters counters) : AnswerPath
{
    private readonly int _count = count;
    private int _open = count;
    private List<Answer>? _failures;

    public override AnswerPath? Outlet => sender.Outlet;

    public override void AddHandled(ulong sequence) => OnAnswered(sequence);

    public override void Add(MessageMode mode, ulong sequence, in Answer answer)
    {
        var failures = LazyInitializer.EnsureInitialized(ref _failures, static () => []);
        lock (failures)
        {
            failures.Add(answer);
        }

        OnAnswered(sequence);
    }

    public override void Send(bool mayDefer) => sender.Send(mayDefer);

    private void OnAnswered(ulong sequence)
    {
        if (Interlocked.Decrement(ref _open) > 0)
        {
            return;
        }

        if (_failures is null || Combine(_failures) is not { } failure)
        {
            sender.AddHandled(sequence);
            return;
        }

        if (failure.Outcome == SendOutcome.Refused && Outlet is not null)
        {
            counters.Refused.Add();
        }

        sender.Add(MessageMode.Reliable, sequence, failure);
    }

    private Answer? Combine(List<Answer> failures)
    {
        if (failures.Count == _count
            && failures.TrueForAll(static failure => failure.Outcome is SendOutcome.Unreachable or SendOutcome.NoHandler or SendOutcome.Refused))
        {
            return failures.MaxBy(static failure => failure.Outcome == SendOutcome.Refused);
        }

        var counted = _count - (hasGroups ? 0 : failures.RemoveAll(static failure => failure.Outcome == SendOutcome.NoHandler));
        var errors = string.Join("; ", failures.Select(static failure => failure.Error).Distinct(StringComparer.Ordinal));
        return failures.Count == 0 ? null : new Answer(
            SendOutcome.Failed, MessageLimits.Truncate($"{failures.Count} of {counted} {noun}: {errors}", MessageLimits.MaxErrorBytes));
    }
}
