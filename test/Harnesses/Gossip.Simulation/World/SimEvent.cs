namespace Gossip.Simulation;

internal enum SimEventKind : byte
{
    /// <summary>A node's deadline is due.</summary>
    Tick,

    /// <summary>A datagram arrives.</summary>
    Datagram,

    /// <summary>A frame arrives on a connection.</summary>
    Frame,

    /// <summary>A dial is repeated, or ends.</summary>
    Dial,

    /// <summary>Frames that a cut delayed are sent again.</summary>
    Resend,

    /// <summary>One side of a connection learns that the other ended it in order.</summary>
    Finished,

    /// <summary>One side of a connection learns that the other side has lost its state.</summary>
    Reset,

    /// <summary>Reports to a process that a stream to an endpoint could not be opened, or broke with unsent frames.</summary>
    Undeliverable,

    /// <summary>Like <see cref="Undeliverable"/>, but the host reported that no process listens there.</summary>
    Refused,

    /// <summary>Reports to a process that its host could not send a datagram.</summary>
    SendFailed,

    /// <summary>Reports to a process that an established connection broke.</summary>
    Disconnected,

    /// <summary>Reports to a process that an established connection ended in order.</summary>
    Closed,

    /// <summary>A node that is alone asks its seeds.</summary>
    JoinSeeds,

    /// <summary>A step of the scenario.</summary>
    Action,
}

/// <summary>An event at a virtual time. All kinds share one type, so the heap holds plain values.</summary>
internal struct SimEvent
{
    public SimEventKind Kind;

    /// <summary>The node of the event.</summary>
    public int Node;

    /// <summary>The other side, if there is one.</summary>
    public int Peer;

    /// <summary>For timers: the start of the process that set them. A timer does not outlive its process.</summary>
    public int Boot;

    public int Length;

    public byte[]? Bytes;

    /// <summary>A <see cref="SimConnection"/> or an <see cref="System.Action"/>.</summary>
    public object? Subject;
}
