namespace Gossip.Runtime;

/// <summary>Passes events to the node's hooks, which are the application's event callbacks. Thread-safe.</summary>
internal interface INodeHooks
{
    /// <summary>Whether any hook listens for events of this type. Callers check this to avoid creating events that no hook receives.</summary>
    bool Wants(Type eventType);

    void Publish(NodeEvent nodeEvent);
}
