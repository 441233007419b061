namespace Gossip.Messaging;

/// <summary>The price of running quick handlers, and resuming their callers, on one thread.</summary>
internal static class BlockedThreads
{
    /// <summary>
    /// The time after which a timer frees the calls and answers behind a thread that blocks. Each firing wakes two threads, also if nothing has blocked, so
    /// this spans several bursts. With the timer's own lateness, the delay stays within 16 ms.
    /// </summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(8);
}
