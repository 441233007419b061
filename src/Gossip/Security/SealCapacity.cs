namespace Gossip.Security;

/// <summary>The largest number of sender sessions that are kept, for datagrams and for streams.</summary>
internal readonly record struct SealCapacity(int Datagram, int Stream)
{
    /// <summary>A member has two sessions during a change of keys and after a restart.</summary>
    private const int SessionsPerMember = 2;

    /// <summary>Twice the largest number of connections. The replay window of each session takes 8 KiB.</summary>
    private const int MaxStreams = 8 * 1024;

    /// <summary>
    /// The smallest capacity. An attacker can replay recorded packets of earlier generations, and each generation takes a session. In a small cluster
    /// with many restarts, these sessions must not evict those of members.
    /// </summary>
    private const int MinSessions = 1024;

    public static SealCapacity For(int maxMembers)
    {
        var sessions = Math.Max(maxMembers * SessionsPerMember, MinSessions);
        return new SealCapacity(sessions, Math.Min(sessions, MaxStreams));
    }
}
