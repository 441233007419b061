namespace Gossip.SignalR;

/// <summary>
/// A pending check of whether this node's copy of another node's connections is stale. It can be, because that node waits only briefly for its changes
/// to be acknowledged. A message without known recipients there is queued with the check, and dropped if the next receipt shows that the copy was current.
/// </summary>
/// <param name="Node">The node.</param>
/// <param name="Outbox">The session with the node.</param>
/// <param name="Batch">The first batch whose receipt decides.</param>
/// <param name="Changes">How many of the node's changes had arrived. Null if some were surely missing.</param>
internal sealed record StalenessCheck(NodeInstance Node, Outbox Outbox, long Batch, long? Changes);
