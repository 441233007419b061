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

    /// <summary>
    /// The size in bytes below which the transmission time is ignored. Such a message takes less than a tenth of <see cref="NoAnswerInterval"/> to transmit,
    /// even at <see cref="SlowestRate"/>.
    /// </summary>
    private const int SmallSize = 8 * 1024;

    /// <summary>The first interval when no answer arrives. The handler is probably still running, so there is no hurry.</summary>
    private static readonly TimeSpan NoAnswerInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>The first interval after a known failure, such as a full queue, a failed dial or a broken connection.</summary>
    private static readonly TimeSpan FailureInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// The lowest expected rate of a connection, in bytes per second. On a slower connection, a large message is sent again while it is still being
    /// transmitted.
    /// </summary>
    private const double SlowestRate = 256 * 1024;

    /// <summary>Gets the interval for a small message, whose transmission time is ignored.</summary>
    public static TimeSpan AfterNoAnswer(int attempts) => GetBackoff(NoAnswerInterval, attempts);

    /// <summary>
    /// Gets the interval for a message of any size. It includes the expected transmission time, capped at half of the timeout. The cap leaves time for
    /// another attempt if the answer was lost.
    /// </summary>
    public static TimeSpan AfterNoAnswer(int attempts, int size, TimeSpan timeout)
    {
        var transmissionTime = size < SmallSize ? TimeSpan.Zero : TimeSpan.FromSeconds(size / SlowestRate);
        return GetBackoff(NoAnswerInterval, attempts) + (transmissionTime < timeout / 2 ? transmissionTime : timeout / 2);
    }

    public static TimeSpan AfterFailure(int attempts) => GetBackoff(FailureInterval, attempts);

    private static TimeSpan GetBackoff(TimeSpan first, int attempts)
    {
        var interval = first * (1 << Math.Clamp(attempts - 1, 0, MaxDoublings));
        return interval < Max ? interval : Max;
    }
}
