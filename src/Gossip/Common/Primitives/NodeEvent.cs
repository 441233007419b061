namespace Gossip;

/// <summary>The base of all events for <see cref="GossipNode.Hook{TEvent}"/>.</summary>
public abstract record NodeEvent
{
    private protected NodeEvent()
    {
    }

    /// <summary>The size of the message that the event keeps in memory while it waits for a hook.</summary>
    internal virtual int RetainedBytes => 0;
}
