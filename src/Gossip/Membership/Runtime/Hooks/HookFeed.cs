using System.Collections.Immutable;
using Gossip.Primitives;
using Microsoft.Extensions.Logging;

namespace Gossip.Runtime;

/// <summary>
/// Distributes a node's events to its hooks (users' event callbacks). Before creating an event, callers can cheaply check whether any hook wants it.
/// </summary>
internal sealed class HookFeed(ObservableValue<ClusterView> views, ILogger logger) : INodeHooks
{
    private readonly Lock _gate = new();
    private ImmutableArray<HookEntry> _entries = [];
    private bool _completed;
    private long _dropped;

    /// <summary>The number of events that were dropped because a hook was too slow.</summary>
    public long Dropped => Interlocked.Read(ref _dropped);

    public IDisposable Add<TEvent>(Func<TEvent, CancellationToken, ValueTask> hook)
        where TEvent : NodeEvent
    {
        var entry = new HookEntry(this, views, typeof(TEvent), (nodeEvent, token) => hook((TEvent)nodeEvent, token), logger);
        lock (_gate)
        {
            _entries = _entries.Add(entry);
            if (_completed)
            {
                entry.Complete();
            }
        }

        return entry;
    }

    public void Remove(HookEntry entry)
    {
        lock (_gate)
        {
            _entries = _entries.Remove(entry);
        }
    }

    public void Publish(NodeEvent nodeEvent)
    {
        if (nodeEvent is NodeStateChanged)
        {
            ForwardMemberChanges(); // the task that normally does this may be behind, and after the stop the queues accept nothing
        }

        foreach (var entry in _entries)
        {
            if (entry.Wants(nodeEvent.GetType()))
            {
                entry.Enqueue(nodeEvent);
            }
        }
    }

    public bool Wants(Type eventType)
    {
        foreach (var entry in _entries)
        {
            if (entry.Wants(eventType))
            {
                return true;
            }
        }

        return false;
    }

    public void ForwardMemberChanges()
    {
        foreach (var entry in _entries)
        {
            entry.ForwardMemberChanges();
        }
    }

    /// <summary>Ends all hooks when the node has stopped.</summary>
    public void Complete()
    {
        lock (_gate)
        {
            _completed = true;
            foreach (var entry in _entries)
            {
                entry.Complete();
            }
        }
    }

    public void CountDropped() => Interlocked.Increment(ref _dropped);
}
