namespace Gossip.Agreement;

/// <summary>The result of <see cref="CreationRule.Decide"/>.</summary>
/// <param name="Step">What to do.</param>
/// <param name="Reason">Why there is no register yet, for the health check and for errors.</param>
/// <param name="Awaits">What a waiting node does meanwhile.</param>
/// <param name="Source">The copy from which a successor starts.</param>
internal sealed record CreationDecision(BootstrapStep Step, string Reason, Awaits Awaits = Awaits.Change, RegisterCopy? Source = null)
{
    /// <summary>Whether no other node stands in the way.</summary>
    public bool IsReady => Step == BootstrapStep.Create || Awaits is Awaits.Turn or Awaits.Copy;

    public static CreationDecision Wait(string reason, Awaits awaits = Awaits.Change) => new(BootstrapStep.Wait, reason, awaits);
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
internal enum Awaits
{
    /// <summary>A change of the facts that this node cannot bring about. A recovery by hand is refused.</summary>
    Change,

    /// <summary>Missing bootstrap nodes, for which this node counts the time.</summary>
    Founders,

    /// <summary>The oldest listed node, to whose plan this node consents.</summary>
    Creator,

    /// <summary>The consent of the other listed nodes, for which this node asks.</summary>
    Consent,

    /// <summary>The moment to propose.</summary>
    Turn,

    /// <summary>The latest copy, for which this node searches.</summary>
    Copy,
}
