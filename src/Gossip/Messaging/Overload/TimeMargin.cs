namespace Gossip.Messaging;

/// <summary>
/// The time that a waiting message must have left, so that its handler still begins it. It is zero until a call has ended too late. Thread-safe.
/// </summary>
/// <remarks>
/// Without it, an overloaded handler would begin each message just before its timeout, and finish none in time. The margin does not follow the length of the
/// late call: one hanging call says nothing about the next ones. Nor is it a fixed share of the timeout, which would drop messages that quick calls can serve.
/// </remarks>
internal sealed class TimeMargin
{
    /// <summary>
    /// The share of a timeout that is for the ways of a message and its answer. It is also the first margin, and the shortest wait that counts.
    /// </summary>
    private const double Step = 0.02;

    /// <summary>Messages that have only just arrived must still be begun.</summary>
    private const double LargestShare = 0.9;

    private long _ticks;

    public long Ticks => Volatile.Read(ref _ticks);

    /// <summary>Only such a message can be refused, or make the margin grow. A best-effort message has no timeout.</summary>
    public static bool HasWaited(in Arrival arrival, long now) => arrival.Answers is not null && now - arrival.Arrived > StepOf(arrival);

    public bool Refuses(in Arrival arrival, long now)
    {
        var margin = Math.Min(Ticks, (long)(arrival.Timeout.Ticks * LargestShare));
        return margin > 0 && arrival.Answers is not null && arrival.Deadline - now < margin + StepOf(arrival);
    }

    /// <summary>Doubles the margin if the call of a message that has waited has ended too late.</summary>
    /// <param name="arrival">The message.</param>
    /// <param name="began">The start of its call.</param>
    /// <param name="marginAtStart">The margin that has let it begin. All calls that have failed under one margin double it only once.</param>
    /// <param name="now">The end of its call.</param>
    public void OnEnded(in Arrival arrival, long began, long marginAtStart, long now)
    {
        var timeForAnswer = marginAtStart == 0 ? 0 : StepOf(arrival);
        var isTooLate = now + timeForAnswer >= arrival.Deadline;
        var isDueToWaiting = now - began < arrival.Timeout.Ticks;
        if (isTooLate && isDueToWaiting)
        {
            RaiseTo(Math.Min((2 * marginAtStart) + StepOf(arrival), arrival.Timeout.Ticks));
        }
    }

    public void OnNothingWaits() => Volatile.Write(ref _ticks, 0);

    private static long StepOf(in Arrival arrival) => (long)(arrival.Timeout.Ticks * Step);

    private void RaiseTo(long ticks)
    {
        var seen = Ticks;
        while (seen < ticks && Interlocked.CompareExchange(ref _ticks, ticks, seen) != seen)
        {
            seen = Ticks;
        }
    }
}
