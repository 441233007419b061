namespace Gossip.Runtime;

/// <summary>Counts member state changes and broadcasts for the metrics.</summary>
internal sealed class NodeCounters
{
    private readonly long[] _transitions = new long[Enum.GetValues<MemberState>().Length];
    private long _refuted;
    private long _broadcastsSent;
    private long _broadcastsReceived;

    /// <summary>Suspected members that turned out to be alive.</summary>
    public long Refuted => Interlocked.Read(ref _refuted);

    public long BroadcastsSent => Interlocked.Read(ref _broadcastsSent);

    public long BroadcastsReceived => Interlocked.Read(ref _broadcastsReceived);

    public long this[MemberState state] => Interlocked.Read(ref _transitions[(int)state]);

    public void CountTransition(MemberState before, MemberState after)
    {
        Interlocked.Increment(ref _transitions[(int)after]);
        Interlocked.Add(ref _refuted, before == MemberState.Suspect && after == MemberState.Alive ? 1 : 0);
    }

    public void CountBroadcastSent() => Interlocked.Increment(ref _broadcastsSent);

    public void CountBroadcastReceived() => Interlocked.Increment(ref _broadcastsReceived);
}
