using System.Net;
using Gossip.Coordination;

namespace Gossip.Tests.Coordination;

/// <summary>The public locks and store of one node of a <see cref="MemoryCoordination"/>.</summary>
internal sealed class MemoryUser : StubContext
{
    public MemoryUser(MemoryCoordination cluster)
    {
        Node = cluster.AddNode();
        Tag();
        Locks = new GossipLocks(this, GetCoordinationAsync);
        Store = new GossipStore(this, GetCoordinationAsync, Types);
    }

    public MemoryNode Node { get; }

    public MessageTypeRegistry Types { get; } = new GossipOptions().MessageTypes;

    public GossipLocks Locks { get; }

    public GossipStore Store { get; }

    /// <summary>How many calls fail because no majority answers.</summary>
    public int Failures { get; set; }

    /// <summary>Changes the tags of the node.</summary>
    public void Tag(params string[] tags)
    {
        var member = new ClusterMember
        {
            Instance = default,
            Address = new IPEndPoint(IPAddress.Loopback, 1),
            State = MemberState.Alive,
            Incarnation = 0,
            IsLocal = true,
            Tags = [.. tags],
        };
        Views.Publish(new ClusterView(View.Version + 1, member, [member]));
    }

    private ValueTask<ICoordination> GetCoordinationAsync(CancellationToken cancellationToken) =>
        Failures-- > 0 ? throw new CoordinationUnavailableException("No majority answers.", mayHaveHappened: false) : new(Node);
}
