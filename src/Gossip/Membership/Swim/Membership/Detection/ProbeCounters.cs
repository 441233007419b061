namespace Gossip.Swim;

/// <summary>Counts the probes of a node over all its generations. The engine writes the counters, and any thread may read them.</summary>
internal sealed class ProbeCounters
{
    private long _sent;
    private long _failed;
    private long _roundTrip;
    private Member? _lastTarget;

    /// <summary>The number of probes that this node started.</summary>
    public long Sent => Volatile.Read(ref _sent);

    /// <summary>The number of probes that got no answer, either directly or through another member.</summary>
    public long Failed => Volatile.Read(ref _failed);

    /// <summary>The target of the last finished probe, or null if no probe has finished.</summary>
    public NodeId? Probed => Volatile.Read(ref _lastTarget)?.Id;

    /// <summary>The round-trip time of the last finished probe, or null if it got no answer.</summary>
    public TimeSpan? RoundTrip => Volatile.Read(ref _roundTrip) is > 0 and var ticks ? TimeSpan.FromTicks(ticks) : null;

    /// <summary>An optional callback that receives the round-trip time of each answered probe.</summary>
    public Action<TimeSpan>? Answered { get; set; }

    public void OnSent() => Interlocked.Increment(ref _sent);

    public void OnAnswered(Member target, TimeSpan roundTrip)
    {
        RecordLastProbe(target, Math.Max(1, roundTrip.Ticks));
        Answered?.Invoke(roundTrip);
    }

    public void OnFailed(Member target)
    {
        RecordLastProbe(target, 0);
        Interlocked.Increment(ref _failed);
    }

    private void RecordLastProbe(Member target, long roundTrip)
    {
        Volatile.Write(ref _lastTarget, target);
        Volatile.Write(ref _roundTrip, roundTrip);
    }
}
