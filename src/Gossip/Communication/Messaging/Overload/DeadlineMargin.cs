using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>
/// The time that a waiting message must have left, so that its handler still begins it. It is zero until a call has ended too late, and again as
/// soon as no message waits. Thread-safe.
/// </summary>
/// <remarks>
/// Without it, an overloaded handler would begin each message just before its timeout, and finish none in time. The margin does not follow the length of the
/// late call: one hanging call says nothing about the next ones. Nor is it a fixed share of the timeout, which would drop messages that quick calls can serve.
/// </remarks>
internal sealed class DeadlineMargin
{
    /// <summary>The share of a timeout that is reserved for the round trip. It is also the first margin, and the shortest wait that counts.</summary>
    private const double Step = 0.02;

    /// <summary>The largest margin, as a share of the timeout. It is below 1, so that a message that has just arrived can still start.</summary>
    private const double LargestShare = 0.9;

    /// <summary>
    /// The factor by which the wait before shrinking grows after a margin has shrunk too soon. Otherwise each wave of slow calls would cause timeouts.
    /// </summary>
    private const int Backoff = 4;

    private readonly Lock _gate = new();
    private volatile Size? _size;
    private Instant _neededAt; // when a call last took half of the margin, or changed it
    private TimeSpan _longestCall;

    /// <summary>
    /// Whether a message has waited long enough that its late end may grow the margin. False for a best-effort message, which has no timeout.
    /// </summary>
    public static bool HasWaited(in Arrival arrival, Instant now) => arrival.Answers is not null && now - arrival.Arrived > StepOf(arrival);

    /// <summary>Gets the margin of a message. Late calls with one timeout must not take most of a much shorter or much longer one.</summary>
    public TimeSpan For(in Arrival arrival) => _size is { } size ? TimeSpan.Min(size.Time, arrival.Timeout * size.Share) : TimeSpan.Zero;

    public bool Refuses(in Arrival arrival, Instant now)
    {
        var margin = For(arrival);
        return margin > TimeSpan.Zero && arrival.Answers is not null && arrival.Deadline - now < margin + StepOf(arrival);
    }

    /// <summary>Doubles the margin if the call of a message that has waited has ended too late. Shrinks it while calls leave most of it unused.</summary>
    /// <param name="arrival">The message.</param>
    /// <param name="began">The start of its call.</param>
    /// <param name="marginAtStart">The margin that has let it begin. All calls that have failed under one margin double it only once.</param>
    /// <param name="now">The end of its call.</param>
    public void OnEnded(in Arrival arrival, Instant began, TimeSpan marginAtStart, Instant now)
    {
        var timeForAnswer = marginAtStart == TimeSpan.Zero ? TimeSpan.Zero : StepOf(arrival);
        var isTooLate = now + timeForAnswer >= arrival.Deadline;
        var isDueToWaiting = now - began < arrival.Timeout;
        lock (_gate)
        {
            if (isTooLate && isDueToWaiting)
            {
                Grow(arrival, marginAtStart);
                RecordNeed(now);
            }
            else if (_size is { } size)
            {
                ShrinkIfUnused(size, arrival, now - began, now);
            }
        }
    }

    public void OnNothingWaits() => _size = null;

    private static TimeSpan StepOf(in Arrival arrival) => TimeSpan.FromTicks((long)(arrival.Timeout.Ticks * Step));

    private void Grow(in Arrival arrival, TimeSpan marginAtStart)
    {
        var time = (2 * marginAtStart) + StepOf(arrival);
        var share = Math.Min(time / arrival.Timeout, LargestShare);
        var before = _size ?? new Size(Time: TimeSpan.Zero, Share: 0, TimeoutsUntilShrink: 1);
        if (before.Unshrunk is { } former)
        {
            before = former with { TimeoutsUntilShrink = former.TimeoutsUntilShrink * Backoff };
        }

        _size = before with { Time = TimeSpan.Max(time, before.Time), Share = Math.Max(share, before.Share) };
    }

    /// <summary>Shrinks the margin only after at least a whole timeout of quick calls, because slow calls may come between a few quick ones.</summary>
    private void ShrinkIfUnused(Size size, in Arrival arrival, TimeSpan duration, Instant now)
    {
        _longestCall = TimeSpan.Max(_longestCall, duration);
        var needed = TimeSpan.Max(2 * _longestCall, StepOf(arrival));
        if (needed >= For(arrival))
        {
            RecordNeed(now);
        }
        else if ((now - _neededAt).Ticks >= size.TimeoutsUntilShrink * arrival.Timeout.Ticks)
        {
            _size = size with { Time = needed, Unshrunk = size.Unshrunk ?? size };
            RecordNeed(now);
        }
    }

    private void RecordNeed(Instant now)
    {
        _neededAt = now;
        _longestCall = TimeSpan.Zero;
    }

    /// <summary>The margin as a time, and as a share of the timeout. The smaller one holds.</summary>
    private sealed record Size(TimeSpan Time, double Share, double TimeoutsUntilShrink, Size? Unshrunk = null);
}
