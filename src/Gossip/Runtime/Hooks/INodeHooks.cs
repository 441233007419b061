namespace Gossip.Runtime;

/// <summary>Passes messaging events to the node's hooks, which are the application's event callbacks. Thread-safe.</summary>
internal interface INodeHooks
{
    /// <summary>Whether any hook listens for <c>HandlerStarted</c> or <c>HandlerEnded</c>.</summary>
    bool WantsHandlers { get; }

    /// <summary>Whether any hook listens for events of this type. Callers check this to avoid creating events that no hook receives.</summary>
    bool Wants<TEvent>()
        where TEvent : NodeEvent;

    void Publish(NodeEvent nodeEvent);
}

/// <summary>The default implementation, which has no hooks and discards all events.</summary>
internal sealed class NoHooks : INodeHooks
{
    public static readonly NoHooks Instance = new();

    public bool WantsHandlers => false;

    public bool Wants<TEvent>()
        where TEvent : NodeEvent => false;

    public void Publish(NodeEvent nodeEvent)
    {
    }
}
