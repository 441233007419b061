namespace Gossip.SignalR;

/// <summary>
/// A node may have recipients that this node does not know yet, because it waits only briefly for its changes to arrive. So a message without known
/// recipients there keeps its place in the outbox, until that node's next receipt shows whether it is needed.
/// </summary>
/// <param name="Node">The node.</param>
/// <param name="Outbox">The session with the node.</param>
/// <param name="Batch">The first batch whose receipt decides.</param>
/// <param name="Changes">How many of the node's changes had arrived. Null if some were surely missing.</param>
internal sealed record Doubt(NodeInstance Node, Outbox Outbox, long Batch, long? Changes);
