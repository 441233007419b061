namespace Gossip;

/// <summary>The state of a node.</summary>
public enum GossipNodeState
{
    /// <summary>Created, but not started.</summary>
    Created = 0,

    /// <summary>Opening sockets and trying seeds.</summary>
    Starting = 1,

    /// <summary>Running as a member or client of the cluster.</summary>
    Running = 2,

    /// <summary>Left the cluster. The node can join again.</summary>
    Left = 3,

    /// <summary>Shutting down: finishing its work and leaving the cluster.</summary>
    Stopping = 4,

    /// <summary>Stopped. The node cannot be started again.</summary>
    Stopped = 5,
}

/// <summary>Thrown when a call is not possible in the current state of the node. The message says what to do.</summary>
public sealed class GossipStateException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public GossipStateException(string operation, GossipNodeState state)
        : base($"{operation} is not possible while the node is in the {state} state: {Advice(state)}") => State = state;

    /// <summary>The state of the node at the time of the call.</summary>
    public GossipNodeState State { get => (GossipNodeState)Get(0); private init => Set((int)value); }

    private static string Advice(GossipNodeState state) => state switch
    {
        GossipNodeState.Created => "start it first (the host does so when it starts).",
        GossipNodeState.Starting => "wait until it has started.",
        GossipNodeState.Running => "it was already started.",
        GossipNodeState.Left => "call JoinAsync to rejoin the cluster.",
        _ => "start a new node.",
    };
}
