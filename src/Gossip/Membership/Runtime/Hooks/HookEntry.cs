using System.Threading.Channels;
using Gossip.Primitives;
using Microsoft.Extensions.Logging;

namespace Gossip.Runtime;

/// <summary>A hook (a user's event callback) with its own queue, so that a hook that is slow, hangs or throws cannot affect the node or other hooks.</summary>
internal sealed class HookEntry : IDisposable
{
    /// <summary>The maximum number of queued events. Beyond this limit, the oldest events are dropped.</summary>
    public const int Capacity = 1024;

    /// <summary>The maximum total size in bytes of the messages that queued events refer to. Beyond this limit, the newest events are dropped.</summary>
    public const long MaxBytes = 16 << 20;

    private readonly Channel<NodeEvent> _queue;
    private readonly CancellationTokenSource _removed = new();
    private readonly HookFeed _feed;
    private readonly ILogger _logger;
    private readonly Func<NodeEvent, CancellationToken, ValueTask> _hook;
    private readonly ObservableValue<ClusterView>? _views; // null unless the hook wants member changes
    private readonly Lock _viewGate = new();
    private ClusterView? _forwardedView; // the latest view whose changes are queued
    private long _bytes;

    public HookEntry(HookFeed feed, ObservableValue<ClusterView> views, Type eventType, Func<NodeEvent, CancellationToken, ValueTask> hook, ILogger logger)
    {
        _feed = feed;
        EventType = eventType;
        _hook = hook;
        _logger = logger;
        _queue = Channel.CreateBounded<NodeEvent>(
            new BoundedChannelOptions(Capacity) { FullMode = BoundedChannelFullMode.DropOldest, SingleReader = true }, OnDropped);
        _ = Task.Run(RunAsync);
        if (Wants(typeof(MemberChanged)))
        {
            _views = views;
            ForwardMemberChanges();
            _ = Task.Run(() => WatchAsync(views));
        }
    }

    /// <summary>The type of events for this hook: a sealed type, or <see cref="NodeEvent"/> for all events.</summary>
    public Type EventType { get; }

    public bool Wants(Type eventType) => ReferenceEquals(EventType, eventType) || ReferenceEquals(EventType, typeof(NodeEvent));

    public void Enqueue(NodeEvent nodeEvent)
    {
        if (Interlocked.Add(ref _bytes, nodeEvent.RetainedBytes) > MaxBytes)
        {
            OnDropped(nodeEvent);
        }
        else
        {
            _queue.Writer.TryWrite(nodeEvent);
        }
    }

    /// <summary>Queues the member changes that the hook has not been given yet.</summary>
    public void ForwardMemberChanges()
    {
        lock (_viewGate)
        {
            if (_views?.Current is not { } view)
            {
                return;
            }

            foreach (var change in ViewChanges.Compare(_forwardedView, view))
            {
                Enqueue(new MemberChanged(change));
            }

            _forwardedView = view;
        }
    }

    /// <summary>Accepts no further events. The hook still receives the events that are already queued.</summary>
    public void Complete() => _queue.Writer.TryComplete();

    public void Dispose()
    {
        _feed.Remove(this);
        Complete();
        _removed.Cancel();
    }

    private void OnDropped(NodeEvent nodeEvent)
    {
        Interlocked.Add(ref _bytes, -nodeEvent.RetainedBytes);
        _feed.CountDropped();
    }

    private async Task RunAsync()
    {
        await foreach (var nodeEvent in _queue.Reader.ReadAllAsync(CancellationToken.None).ConfigureAwait(false))
        {
            if (_removed.IsCancellationRequested)
            {
                return;
            }

            Interlocked.Add(ref _bytes, -nodeEvent.RetainedBytes);
            try
            {
                await _hook(nodeEvent, _removed.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (_removed.IsCancellationRequested)
            {
                return;
            }
            catch (Exception error)
            {
                GossipLog.HookFailed(_logger, nodeEvent.GetType().Name, error);
            }
        }
    }

    private async Task WatchAsync(ObservableValue<ClusterView> views)
    {
        try
        {
            await foreach (var _ in views.ReadAsync(_removed.Token).ConfigureAwait(false))
            {
                ForwardMemberChanges();
            }
        }
        catch (OperationCanceledException)
        {
            // The hook was removed.
        }
    }
}
