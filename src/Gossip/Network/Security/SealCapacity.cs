namespace Gossip.Security;

/// <summary>
/// The maximum number of sessions that a receiver keeps, for datagrams and for connections. A session holds one sender's derived key and replay window.
/// </summary>
internal readonly record struct SealCapacity(int Datagram, int Stream)
{
    /// <summary>A receiver keeps two sessions for one member during a key change, and after that member restarts.</summary>
    private const int SessionsPerMember = 2;

    /// <summary>The upper limit for connections: twice the maximum number of open connections. The replay window of each such session takes 8 KiB.</summary>
    private const int MaxStreams = 8 * 1024;

    /// <summary>
    /// The smallest capacity. An attacker can replay recorded packets from members' earlier runs, and each such run occupies a session. This minimum keeps
    /// those sessions from evicting the sessions of running members in a small cluster with many restarts.
    /// </summary>
    private const int MinSessions = 1024;

    public static SealCapacity For(int maxMembers)
    {
        var sessions = Math.Max(maxMembers * SessionsPerMember, MinSessions);
        return new SealCapacity(sessions, Math.Min(sessions, MaxStreams));
    }
}
