namespace Gossip.Messaging;

/// <summary>Computes the interval before an unanswered message is retried. The interval doubles with each attempt, up to a limit.</summary>
internal static class RetrySchedule
{
    /// <summary>The longest interval, not counting the transmission time of a large message.</summary>
    public static readonly TimeSpan Max = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The number of failed transmissions after which a call with <see cref="PendingCall.FailsFast"/> fails. These attempts take a few tenths of a second,
    /// which is enough time to replace a broken connection.
    /// </summary>
    public const int FailFastAttempts = 4;

    private const int MaxDoublings = 8;

    /// <summary>The first interval when no answer arrives. The handler is probably still running, so there is no hurry.</summary>
    private static readonly TimeSpan NoAnswerInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>The first interval after a known failure, such as a full queue, a failed dial or a broken connection.</summary>
    private static readonly TimeSpan FailureInterval = TimeSpan.FromMilliseconds(50);

    public static TimeSpan AfterNoAnswer(int attempts) => GetBackoff(NoAnswerInterval, attempts);

    public static TimeSpan AfterFailure(int attempts) => GetBackoff(FailureInterval, attempts);

    private static TimeSpan GetBackoff(TimeSpan first, int attempts)
    {
        var interval = first * (1 << Math.Clamp(attempts - 1, 0, MaxDoublings));
        return interval < Max ? interval : Max;
    }
}
