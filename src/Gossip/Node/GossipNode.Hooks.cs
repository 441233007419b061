using Gossip.Runtime;

namespace Gossip;

/// <content>Hooks for the events of the node.</content>
public sealed partial class GossipNode
{
    internal HookFeed Hooks { get; }

    /// <summary>
    /// Registers a function that is called for each event of a type, until the returned registration is disposed or the node stops. Calls run one at a time
    /// on the thread pool, independently of the node and of other hooks.
    /// </summary>
    /// <remarks>
    /// If the hook throws, the exception is logged and the hook continues with the next event. If more than 1024 events are queued for a slow hook, the
    /// oldest are dropped. A second limit applies to events about handlers, because each holds a reference to its message. If the queued events hold more
    /// than 16 MiB of messages, the newest events are dropped. The metric <c>gossip.hooks.dropped</c> counts both kinds of drops.
    /// </remarks>
    /// <typeparam name="TEvent">
    /// The type of events: a type derived from <see cref="NodeEvent"/>, or <see cref="NodeEvent"/> itself for all events.
    /// </typeparam>
    /// <param name="hook">The function. Its token fires when the hook is removed.</param>
    /// <returns>A registration that removes the hook when it is disposed. Disposing does not abort a call that is in progress.</returns>
    public IDisposable Hook<TEvent>(Func<TEvent, CancellationToken, ValueTask> hook)
        where TEvent : NodeEvent
    {
        ArgumentNullException.ThrowIfNull(hook);
        return Hooks.Add(hook);
    }

    private void SetState(GossipNodeState state)
    {
        var previous = _state;
        _state = state;
        if (previous != state)
        {
            Hooks.Publish(new NodeStateChanged(previous, state));
        }

        if (state == GossipNodeState.Stopped)
        {
            _runtimeCreated.TrySetResult(null); // has no effect if the node was started
        }
    }
}
