namespace Gossip;

/// <summary>
/// Thrown when a call to the table does not complete in time, usually because no majority of its voters can be reached. The message names the members that did
/// not answer.
/// </summary>
/// <remarks>Also thrown if the node stops while a change that it has sent is still unanswered.</remarks>
public sealed class TableUnavailableException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public TableUnavailableException(string message, bool mayHaveHappened)
        : base(message) => MayHaveHappened = mayHaveHappened;

    /// <summary>
    /// Whether the change was sent and its outcome is unknown. It may have taken effect already, or may take effect later. A read shows whether it has taken
    /// effect so far. False for reads, and for changes that will certainly never be applied.
    /// </summary>
    public bool MayHaveHappened { get => Get(missing: true); private init => Set(value); }
}
