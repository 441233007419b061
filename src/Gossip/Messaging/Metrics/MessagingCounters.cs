namespace Gossip.Messaging;

/// <summary>Counts messaging events since the node started. The metrics report these counts.</summary>
internal sealed class MessagingCounters
{
    private long _sent;
    private long _received;
    private long _dropped;
    private long _refused;
    private long _handlerErrors;
    private long _duplicates;
    private long _retries;
    private long _relayed;
    private long _packed;
    private long _delivered;

    /// <summary>The messages and requests that were sent, counted once per target. A broadcast by gossip counts only once.</summary>
    public long Sent => Interlocked.Read(ref _sent);

    /// <summary>The received messages and requests that were accepted for a handler.</summary>
    public long Received => Interlocked.Read(ref _received);

    /// <summary>
    /// The received messages that were dropped because they were malformed, too old or from an unknown sender. Includes best-effort messages that no handler
    /// could accept, and this node's own best-effort messages that could not be sent.
    /// </summary>
    public long Dropped => Interlocked.Read(ref _dropped);

    /// <summary>The received messages for which a refusal was sent back.</summary>
    public long Refused => Interlocked.Read(ref _refused);

    public long HandlerErrors => Interlocked.Read(ref _handlerErrors);

    /// <summary>The received duplicates, which were not handled again.</summary>
    public long Duplicates => Interlocked.Read(ref _duplicates);

    /// <summary>The retransmissions, and the requests for an overdue acknowledgement.</summary>
    public long Retries => Interlocked.Read(ref _retries);

    /// <summary>The packets that this node relayed between members that cannot reach each other.</summary>
    public long Relayed => Interlocked.Read(ref _relayed);

    /// <summary>
    /// The best-effort messages that were packed into shared datagrams. This count is also an upper bound for the sequence numbers in those datagrams.
    /// </summary>
    public long Packed => Interlocked.Read(ref _packed);

    /// <summary>The publications handled on this node, counted once for each subscription that handled them.</summary>
    public long Delivered => Interlocked.Read(ref _delivered);

    public void CountDelivered() => Interlocked.Increment(ref _delivered);

    public void CountPacked(int messages) => Interlocked.Add(ref _packed, messages);

    public void CountSent(int messages = 1) => Interlocked.Add(ref _sent, messages);

    public void CountReceived(int messages = 1) => Interlocked.Add(ref _received, messages);

    public void CountDropped(int messages = 1) => Interlocked.Add(ref _dropped, messages);

    public void CountRefused() => Interlocked.Increment(ref _refused);

    public void CountHandlerError() => Interlocked.Increment(ref _handlerErrors);

    public void CountDuplicate() => Interlocked.Increment(ref _duplicates);

    public void CountRetry() => Interlocked.Increment(ref _retries);

    public void CountRelayed() => Interlocked.Increment(ref _relayed);
}
