using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>
/// Tracks how long a suspected member has to refute the suspicion (Lifeguard §IV-B). The timeout starts long, because a single accuser may itself be the
/// faulty node. It shrinks with the logarithm of the number of independent accusers.
/// </summary>
internal sealed class Suspicion
{
    private readonly Instant _started;
    private readonly TimeSpan _min;
    private readonly TimeSpan _max;
    private readonly int _confirmationsNeeded;
    private readonly List<NodeId> _accusers;

    public Suspicion(NodeId accuser, Instant now, TimeSpan min, TimeSpan max, int confirmationsNeeded)
    {
        _started = now;
        _min = min;
        _max = max;
        _confirmationsNeeded = confirmationsNeeded;
        _accusers = [accuser];
        Deadline = ComputeDeadline();
    }

    /// <summary>The accusers, in the order in which their accusations arrived. Accusers beyond the needed confirmations are not kept.</summary>
    public IReadOnlyList<NodeId> Accusers => _accusers;

    public int Confirmations => _accusers.Count - 1;

    /// <summary>
    /// The time at which the suspicion expires. It can only move earlier. It is cached, because it is read after every call into the
    /// engine.
    /// </summary>
    public Instant Deadline { get; private set; }

    /// <summary>Makes the suspicion expire no later than <paramref name="deadline"/>.</summary>
    public void ShortenTo(Instant deadline) => Deadline = Instant.Min(Deadline, deadline);

    /// <summary>
    /// Adds an accuser. Returns false if it was already counted or if no more are needed. In that case, the accusation need not be spread further.
    /// </summary>
    public bool Confirm(NodeId accuser)
    {
        if (Confirmations >= _confirmationsNeeded || _accusers.Contains(accuser))
        {
            return false;
        }

        _accusers.Add(accuser);
        ShortenTo(ComputeDeadline());
        return true;
    }

    /// <summary>
    /// Gets the length of a suspicion: max − (max − min) · log(confirmations + 1) / log(needed + 1), and never less than min. If no member can
    /// confirm the suspicion, the length is min.
    /// </summary>
    public static TimeSpan Length(TimeSpan min, TimeSpan max, int confirmations, int needed)
    {
        if (needed == 0)
        {
            return min;
        }

        var shrink = Math.Log(confirmations + 1) / Math.Log(needed + 1);
        return TimeSpan.Max(min, max - TimeSpan.FromTicks((long)((max - min).Ticks * shrink)));
    }

    private Instant ComputeDeadline() => _started + Length(_min, _max, Confirmations, _confirmationsNeeded);
}
