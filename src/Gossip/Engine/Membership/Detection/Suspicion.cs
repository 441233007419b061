namespace Gossip.Engine;

/// <summary>
/// The time that a suspected member has left to refute (Lifeguard §IV-B). It starts long, because a single accuser may itself be the faulty
/// node. It shrinks with the logarithm of the number of independent accusers.
/// </summary>
internal sealed class Suspicion
{
    private readonly long _started;
    private readonly long _min;
    private readonly long _max;
    private readonly int _confirmationsNeeded;
    private readonly List<NodeId> _accusers;

    public Suspicion(NodeId accuser, long now, TimeSpan min, TimeSpan max, int confirmationsNeeded)
    {
        _started = now;
        _min = min.Ticks;
        _max = max.Ticks;
        _confirmationsNeeded = confirmationsNeeded;
        _accusers = [accuser];
        Deadline = EndsAt();
    }

    /// <summary>The accusers, in the order in which their accusations arrived. Only as many are kept as can shorten the suspicion.</summary>
    public IReadOnlyList<NodeId> Accusers => _accusers;

    public int Confirmations => _accusers.Count - 1;

    /// <summary>The end of the suspicion, in engine ticks. It only moves closer. Cached, because it is read after every call of the engine.</summary>
    public long Deadline { get; private set; }

    /// <summary>Moves the end to <paramref name="deadline"/> at the latest, because there is stronger evidence than accusers.</summary>
    public void EndBy(long deadline) => Deadline = Math.Min(Deadline, deadline);

    /// <summary>
    /// Counts an accuser. Returns false when it was counted already or when no more are needed, so that the accusation need not travel
    /// further.
    /// </summary>
    public bool Confirm(NodeId accuser)
    {
        if (Confirmations >= _confirmationsNeeded || _accusers.Contains(accuser))
        {
            return false;
        }

        _accusers.Add(accuser);
        EndBy(EndsAt());
        return true;
    }

    /// <summary>
    /// Gets the length of a suspicion in ticks: max − (max − min) · log(confirmations + 1) / log(needed + 1), and never less than min. When
    /// no member can confirm, it is min.
    /// </summary>
    public static long Length(long min, long max, int confirmations, int needed)
    {
        if (needed == 0)
        {
            return min;
        }

        var shrink = Math.Log(confirmations + 1) / Math.Log(needed + 1);
        return Math.Max(min, max - (long)((max - min) * shrink));
    }

    private long EndsAt() => _started + Length(_min, _max, Confirmations, _confirmationsNeeded);
}
