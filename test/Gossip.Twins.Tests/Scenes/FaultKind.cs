namespace Gossip.Twins.Tests;

/// <summary>The events that both clusters suffer. Unless an entry names others, it hits one silo.</summary>
internal enum FaultKind
{
    /// <summary>No fault: the first round of each scene judges the cold start.</summary>
    Start,

    /// <summary>The process stands still, and its machine answers.</summary>
    Pause,

    /// <summary>The whole machine stands still.</summary>
    Freeze,

    /// <summary>The process runs for a tenth of the time.</summary>
    Starve,

    /// <summary>All threads of the pool are busy.</summary>
    BlockThreads,

    /// <summary>The largest minority of silos loses the network.</summary>
    Cut,

    /// <summary>The largest minority and the other silos lose each other. All reach Redis and the clients.</summary>
    Split,

    /// <summary>The largest minority receives nothing from the other silos.</summary>
    Deaf,

    /// <summary>The packets of one silo to one other silo are lost.</summary>
    OneWay,

    /// <summary>A firewall drops UDP and new connections.</summary>
    DropNew,

    /// <summary>A firewall rejects all packets by ICMP.</summary>
    Reject,

    /// <summary>A firewall rejects incoming packets by ICMP.</summary>
    RejectIn,

    /// <summary><see cref="RejectIn"/> on all silos.</summary>
    RejectAll,

    /// <summary>A firewall resets incoming TCP, and rejects incoming UDP.</summary>
    Reset,

    /// <summary><see cref="Reset"/> on all silos.</summary>
    ResetAll,

    /// <summary>A firewall resets outgoing TCP, and rejects outgoing UDP.</summary>
    ResetOut,

    /// <summary><see cref="ResetOut"/> on two silos, one after the other.</summary>
    ResetInTurn,

    /// <summary>A firewall resets TCP in both directions, and leaves UDP alone.</summary>
    ResetTcp,

    /// <summary>The sidecar is killed, and returns.</summary>
    SidecarRestart,

    /// <summary>No message is sent, until the router has forgotten the idle connections.</summary>
    Forget,

    /// <summary>The process is killed, and starts again when it has been declared dead.</summary>
    Crash,

    /// <summary>The process is killed, and starts again at once.</summary>
    Restart,

    /// <summary>The process is killed, and its address goes a moment later. A new machine replaces it when the silo has been declared dead.</summary>
    CrashContainer,

    /// <summary>The machine vanishes. A new one replaces it when the silo has been declared dead.</summary>
    Lose,

    /// <summary>A crash while Redis stands still.</summary>
    DatabaseDown,

    /// <summary>A crash while Redis answers only every two seconds.</summary>
    DatabaseSlow,

    /// <summary>One more silo starts, runs and stops.</summary>
    Join,

    /// <summary><see cref="Join"/> with a blocked gossip port.</summary>
    JoinBlocked,

    /// <summary><see cref="Join"/> with another key.</summary>
    WrongKey,

    /// <summary><see cref="Join"/> where another program has the gossip port. That silo may refuse to start.</summary>
    PortInUse,

    /// <summary>The clients start again, and cannot reach the gossip port.</summary>
    ClientsBlocked,

    /// <summary>The silo stops while its gossip port is blocked, and starts again.</summary>
    StopBlocked,

    /// <summary>All silos and clients stop at once, and start again.</summary>
    StopAll,

    /// <summary>Each silo gives thousands of jobs at once to all silos.</summary>
    Burst,

    /// <summary>The jobs of one type hang on all silos: for the fault's length, and then until a burst of another type has ended.</summary>
    SlowHandler,
}
