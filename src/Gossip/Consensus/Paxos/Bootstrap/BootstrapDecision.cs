namespace Gossip.Paxos;

/// <summary>The result of <see cref="BootstrapRule.Decide"/>: a reason, and what the node does for that reason.</summary>
internal readonly record struct BootstrapDecision(BootstrapReason Reason)
{
    public BootstrapStep Step => Reason switch
    {
        BootstrapReason.ReadyToBind => BootstrapStep.Bind,
        BootstrapReason.ReadyToCreate => BootstrapStep.Create,
        _ => BootstrapStep.Wait,
    };

    /// <summary>What a waiting node does meanwhile.</summary>
    public BootstrapWait BootstrapWait => Reason switch
    {
        BootstrapReason.NodesMissing => BootstrapWait.Nodes,
        BootstrapReason.OlderNode => BootstrapWait.Creator,
        BootstrapReason.ConsentMissing => BootstrapWait.Consent,
        BootstrapReason.ListUnusableWhileBound or BootstrapReason.Proposing or BootstrapReason.NotItsTurn => BootstrapWait.Turn,
        BootstrapReason.Searching or BootstrapReason.CopyAwaited => BootstrapWait.Copy,
        _ => BootstrapWait.Change,
    };

    /// <summary>Whether the node waits at most for its time to propose, or for the latest copy.</summary>
    public bool IsReady => Step == BootstrapStep.Create || BootstrapWait is BootstrapWait.Turn or BootstrapWait.Copy;
}

/// <summary>The next step towards a new register.</summary>
internal enum BootstrapStep
{
    Wait,

    /// <summary>Take this node's slot in the list.</summary>
    Bind,

    /// <summary>Propose the new register.</summary>
    Create,
}

/// <summary>What a node waits for.</summary>
internal enum BootstrapWait
{
    /// <summary>A change of the facts that this node cannot bring about. A manual recovery is refused.</summary>
    Change,

    /// <summary>Missing bootstrap nodes, for which this node counts the time.</summary>
    Nodes,

    /// <summary>The oldest listed node, to whose plan this node consents.</summary>
    Creator,

    /// <summary>The consent of the other listed nodes, for which this node asks.</summary>
    Consent,

    /// <summary>The moment to propose.</summary>
    Turn,

    /// <summary>The latest copy, for which this node searches.</summary>
    Copy,
}
