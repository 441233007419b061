namespace Gossip;

/// <summary>A preset of protocol intervals and timeouts for one kind of network.</summary>
public enum GossipProfile
{
    /// <summary>For one data centre. Each node sends a probe every second. A crash is detected in about two to four seconds.</summary>
    Lan = 0,

    /// <summary>For processes on one machine, and for tests. Each node sends a probe every 200 ms. A crash is detected in about a second.</summary>
    Local = 1,

    /// <summary>For several sites. Each node sends a probe every three seconds. A crash is detected in about ten seconds.</summary>
    Wan = 2,
}
