using System.Collections.Immutable;
using Microsoft.Extensions.Logging;

namespace Gossip.Runtime;

/// <summary>
/// Distributes a node's events to its hooks (users' event callbacks). Before creating an event, callers can cheaply check whether any hook wants it.
/// </summary>
internal sealed class HookFeed(ILogger logger) : INodeHooks
{
    private readonly Lock _gate = new();
    private ImmutableArray<HookEntry> _entries = [];
    private ViewFeed? _views;
    private bool _completed;
    private long _dropped;
    private volatile bool _wantsHandlers;
    private volatile bool _wantsWarnings;

    public bool WantsHandlers => _wantsHandlers;

    public bool WantsWarnings => _wantsWarnings;

    /// <summary>The number of events that were dropped because a hook was too slow.</summary>
    public long Dropped => Interlocked.Read(ref _dropped);

    public IDisposable Add<TEvent>(Func<TEvent, CancellationToken, ValueTask> hook)
        where TEvent : NodeEvent
    {
        var entry = new HookEntry(this, typeof(TEvent), (nodeEvent, token) => hook((TEvent)nodeEvent, token), logger);
        lock (_gate)
        {
            _entries = _entries.Add(entry);
            Refresh();
            if (_views is not null && entry.Wants(typeof(MemberChanged)))
            {
                entry.Watch(_views);
            }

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
            Refresh();
        }
    }

    public void Publish(NodeEvent nodeEvent)
    {
        foreach (var entry in _entries)
        {
            if (nodeEvent is NodeStateChanged)
            {
                // Member changes are normally forwarded by a background task. It may be behind, and after the stop the queue accepts nothing.
                entry.ForwardMemberChanges();
            }

            if (entry.Wants(nodeEvent.GetType()))
            {
                entry.Enqueue(nodeEvent);
            }
        }
    }

    public bool Wants<TEvent>()
        where TEvent : NodeEvent => _entries.Any(static entry => entry.Wants(typeof(TEvent)));

    /// <summary>Starts forwarding member changes to the hooks that want them.</summary>
    public void Watch(ViewFeed views)
    {
        lock (_gate)
        {
            _views = views;
            foreach (var entry in _entries.Where(static entry => entry.Wants(typeof(MemberChanged))))
            {
                entry.Watch(views);
            }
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

    private void Refresh()
    {
        _wantsHandlers = Wants<HandlerStarted>() || Wants<HandlerEnded>();
        _wantsWarnings = Wants<NodeWarned>();
    }
}
