using Gossip.Messaging;

namespace Gossip.Topics;

/// <summary>The memory that all inboxes of a node share. A publication counts once, however many inboxes hold it. Thread-safe.</summary>
internal sealed class InboxMemory(long maxBytes)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<MessageContext, int> _holders = [];
    private long _free = maxBytes;

    /// <summary>Whether an inbox may add a publication. Inboxes that ask at the same time can exceed the limit by one publication each.</summary>
    /// <param name="size">The size of the publication.</param>
    /// <param name="held">What the inbox holds already.</param>
    public bool HasRoom(int size, long held)
    {
        var free = Volatile.Read(ref _free);
        return size <= free && held / FlowLimits.ShareFactor <= free;
    }

    public void Hold(MessageContext context)
    {
        lock (_gate)
        {
            var others = _holders.GetValueOrDefault(context);
            _holders[context] = others + 1;
            if (others == 0)
            {
                _free -= context.BytesWithHeaders;
            }
        }
    }

    public void Release(MessageContext context)
    {
        lock (_gate)
        {
            if (--_holders[context] == 0)
            {
                _holders.Remove(context);
                _free += context.BytesWithHeaders;
            }
        }
    }
}
