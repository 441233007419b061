using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>Counts messaging events since the node started. The metrics report these counts.</summary>
internal sealed class MessagingCounters
{
    /// <summary>The messages and requests that were sent, counted once per target. A broadcast by gossip counts only once.</summary>
    public Counter Sent;

    /// <summary>The received messages and requests that were accepted for a handler.</summary>
    public Counter Received;

    /// <summary>
    /// The received messages that were dropped because they were malformed, too old or from an unknown sender. Includes best-effort messages that no handler
    /// could accept, and this node's own best-effort messages that could not be sent.
    /// </summary>
    public Counter Dropped;

    /// <summary>The received messages for which a refusal was sent back.</summary>
    public Counter Refused;

    public Counter HandlerErrors;

    /// <summary>The received duplicates, which were not handled again.</summary>
    public Counter Duplicates;

    /// <summary>The retransmissions, and the requests for an overdue acknowledgement.</summary>
    public Counter Retries;

    /// <summary>The packets that this node relayed between members that cannot reach each other.</summary>
    public Counter Relayed;

    /// <summary>
    /// The best-effort messages that were packed into shared datagrams. This count is also an upper bound for the sequence numbers in those datagrams.
    /// </summary>
    public Counter Packed;

    /// <summary>The publications handled on this node, counted once for each subscription that handled them.</summary>
    public Counter Delivered;
}
