namespace Gossip.ByteStreams;

/// <summary>
/// A stream's slot in the <see cref="StreamQuota"/>. The slot is freed when all holders have released it: the stream, and its handler if there is
/// one.
/// </summary>
internal sealed class StreamSlot(StreamQuota quota, NodeId peer, int holders)
{
    private int _holders = holders;

    public void Release()
    {
        if (Interlocked.Decrement(ref _holders) == 0)
        {
            quota.Remove(peer);
        }
    }

    /// <summary>
    /// Frees the slot while the stream's handler is still running. A handler that stops the node needs this, because shutdown waits for all slots.
    /// </summary>
    public void ReleaseEarly()
    {
        if (Interlocked.Exchange(ref _holders, 0) > 0)
        {
            quota.Remove(peer);
        }
    }
}
