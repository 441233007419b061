namespace Gossip;

/// <summary>The options of an election.</summary>
public sealed record LeadOptions
{
    /// <summary>
    /// An expression that a node's tags must match for the node to lead, such as <c>TagExpression.Parse("worker &amp; !draining")</c>. Tags may change at any
    /// time. If the leader stops matching, its work is cancelled and another node takes over. Default: null (any node may lead).
    /// </summary>
    public TagExpression? Candidates { get; init; }
}
