using Gossip.Node;

namespace Gossip;

/// <content>Hooks for the events of the node.</content>
public sealed partial class GossipNode
{
    internal HookFeed Hooks { get; }

    /// <summary>
    /// Calls a function for each event of a type, until the result is disposed or the node stops. Calls run one after the other on the thread pool,
    /// independently of the node and of other hooks.
    /// </summary>
    /// <remarks>
    /// An exception of the hook is logged, and the hook continues. When more than 1024 events wait for a slow hook, the oldest are dropped. When the
    /// events about handlers refer to more than 16 MiB of messages, the newest are dropped. The metric <c>gossip.hooks.dropped</c> counts both.
    /// </remarks>
    /// <typeparam name="TEvent">
    /// The type of events: a type derived from <see cref="NodeEvent"/>, or <see cref="NodeEvent"/> itself for all events.
    /// </typeparam>
    /// <param name="hook">The function. Its token fires when the hook is removed.</param>
    /// <returns>A registration that removes the hook when it is disposed. A call that is already running runs to its end.</returns>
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
            _opened.TrySetResult(null); // has no effect if the node was started
        }
    }
}
