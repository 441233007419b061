using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Runtime.ExceptionServices;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Transport;
using Gossip.Wire;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests;

/// <summary>A running node as one feature sees it, without a network. A test sets or overrides what its feature needs.</summary>
internal class StubContext : INodeContext, INodeHooks
{
    public StubContext(Meter? heard = null)
    {
        using var unheard = new Meter("Unheard"); // disposed, so that no listener finds its instruments, and they do not keep the test's objects alive
        Meter = new NodeMeter(heard ?? unheard, NullLogger.Instance);
    }

    public GossipNodeState State => GossipNodeState.Running;

    public NodeInstance Self { get; init; }

    public NodeEndpoint Endpoint { get; init; }

    public ClusterView View => Views.Current;

    public ObservableValue<ClusterView> Views { get; } = new(ClusterView.Empty);

    public virtual bool SpreadsMetadata => true;

    public JoinResult? LastFailedJoin => null;

    public ulong ClusterHash { get; init; } = 0xC1;

    public ITransport Transport => (ITransport)this;

    public IClientLinks Clients => (IClientLinks)this;

    public ClientDirectory ClientDirectory => field ??= new(this);

    public int MaxDatagramSize { get; init; } = 1200;

    public bool MayRelay => true;

    public TimeProvider TimeProvider { get; init; } = VirtualRun.TimeOfTest;

    public TimeProvider ThreadTime { get; } = VirtualRun.TimeOfTest;

    public BackgroundExceptionHandler Guard { get; } = new(ExceptionDispatchInfo.Throw, ExceptionDispatchInfo.Throw, ExceptionDispatchInfo.Throw);

    public ILogger Logger { get; set => field = new SafeLogger(value); } = NullLogger.Instance;

    public INodeHooks Hooks => this;

    public NodeMeter Meter { get; }

    public CancellationToken Stopped { get; init; }

    /// <summary>The events that were published without asking whether a hook wants them.</summary>
    public ConcurrentQueue<NodeEvent> Events { get; } = [];

    public bool Wants(Type eventType) => false;

    public void Publish(NodeEvent nodeEvent) => Events.Enqueue(nodeEvent);

    public void ThrowIfNotMember()
    {
        // It always takes part.
    }

    public PacketHeader Header() => new(PacketHeader.CurrentVersion, PacketKind.Data, KeyId: 0, ClusterHash, Self);

    public virtual void Defer(IThreadPoolWorkItem work) => ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);

    public void RequestViewFrom(NodeInstance member)
    {
    }

    public virtual Task AnnounceAsync(string key, MetadataValue? value, CancellationToken cancellationToken) => Task.CompletedTask;

    public virtual ValueTask<bool> TryBroadcastAsync(ReadOnlyMemory<byte> envelope, CancellationToken cancellationToken) => ValueTask.FromResult(true);
}
