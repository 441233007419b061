using System.Collections.Concurrent;
using System.Net;
using Gossip.Coordination;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Tests.Coordination;

/// <summary>The public locks and store of one node of a <see cref="MemoryCoordination"/>.</summary>
internal sealed class MemoryUser : ICoordinationNode
{
    private readonly ViewFeed _views = new(ClusterView.Empty);

    public MemoryUser(MemoryCoordination cluster)
    {
        Node = cluster.AddNode();
        Locks = new GossipLocks(this);
        Store = new GossipStore(this, Types);
    }

    public MemoryNode Node { get; }

    public MessageTypeRegistry Types { get; } = new GossipOptions().MessageTypes;

    public GossipLocks Locks { get; }

    public GossipStore Store { get; }

    /// <summary>How many calls fail because no majority answers.</summary>
    public int Failures { get; set; }

    public GossipNodeState State => GossipNodeState.Running;

    public Scheduler Scheduler => Scheduler.For(TimeProvider.System);

    /// <summary>What was reported to hooks.</summary>
    public ConcurrentQueue<NodeEvent> Events { get; } = [];

    /// <summary>Changes the tags of the node.</summary>
    public void Tag(params string[] tags)
    {
        var member = new ClusterMember { Instance = default, Address = new IPEndPoint(IPAddress.Loopback, 1), State = MemberState.Alive, Incarnation = 0, IsLocal = true, Tags = [.. tags] };
        _views.Publish(new ClusterView(_views.Current.Version + 1, member, [member]));
    }

    public ValueTask<ICoordination> GetCoordinationAsync(CancellationToken cancellationToken) =>
        Failures-- > 0 ? throw new CoordinationUnavailableException("No majority answers.", mayHaveHappened: false) : new(Node);

    public void Report(NodeEvent nodeEvent) => Events.Enqueue(nodeEvent);

    public async Task<ClusterView> WaitForViewAsync(Func<ClusterView, bool> condition, CancellationToken cancellationToken)
    {
        await foreach (var view in _views.ReadAsync(cancellationToken))
        {
            if (condition(view))
            {
                return view;
            }
        }

        throw new InvalidOperationException("The feed never ends.");
    }
}
