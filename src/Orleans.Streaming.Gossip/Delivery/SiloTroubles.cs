using Gossip;
using Gossip.Coordination;

namespace Orleans.Streaming.Gossip;

/// <summary>Tells whether the cluster may be the cause of a failed delivery.</summary>
internal interface ISiloTroubles
{
    /// <summary>Stands for the present.</summary>
    long Mark { get; }

    /// <summary>Whether anything but its consumer may have failed the delivery of a batch, which began at a mark.</summary>
    bool MayHaveFailed(EventBatch batch, long mark);
}

/// <summary>
/// Orleans gives a delivery up after a minute, and needs longer than that to declare the silos of a lost machine dead. It does not say why it has given up.
/// </summary>
/// <remarks>A trouble can end during the pause before Orleans gives up, so this class remembers when it last saw one. Thread-safe.</remarks>
internal sealed class SiloTroubles : ISiloTroubles, IDisposable
{
    /// <summary>Shorter than the pause of <see cref="EntryRemover"/>, so a backlog cannot fill and drain between two looks.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(100);

    private readonly IClusterMembershipService _membership;
    private readonly GossipNode _node;
    private readonly Lock _gate = new();
    private readonly ITimer _timer;

    /// <summary>For each depth of an event, the number of the latest look that found a trouble for its delivery.</summary>
    private readonly long[] _troubledAt = new long[Pipelines.MaxDepth + 1];
    private long _look = 1;
    private MembershipVersion _version;

    public SiloTroubles(IClusterMembershipService membership, GossipNode node)
    {
        _membership = membership;
        _node = node;
        _version = membership.CurrentSnapshot.Version;
        _timer = TimeProvider.System.CreateTimer(_ => Look(), state: null, Period, Period);
    }

    public long Mark => Volatile.Read(ref _look);

    public bool MayHaveFailed(EventBatch batch, long mark)
    {
        Look();
        return Volatile.Read(ref _troubledAt[Math.Clamp(batch.Depth, 0, Pipelines.MaxDepth)]) >= mark;
    }

    public void Dispose() => _timer.Dispose();

    /// <summary>Only deeper events can take the backlog beyond the room of a depth. Its consumers may then be refused when they publish.</summary>
    private static bool IsNextStageFull(StoreShare? backlog, int depth) =>
        backlog is not null && backlog.Size > backlog.Limit + Pipelines.HeadroomOf(depth) + UsageNotice.Step;

    private void Look()
    {
        lock (_gate)
        {
            var look = Interlocked.Increment(ref _look);
            var version = _membership.CurrentSnapshot.Version;
            var isUnsettled = version != _version || _node.Messages.Service.Silos.ListSilent().Any();
            _version = version;
            var usage = _node.CoordinationOrNull?.Monitor.CurrentUsage;
            var backlog = usage?.Shares.FirstOrDefault(static share => share.Name == ShareKind.Events.Name());
            for (var depth = 0; depth <= Pipelines.MaxDepth; depth++)
            {
                if (isUnsettled || IsNextStageFull(backlog, depth))
                {
                    Volatile.Write(ref _troubledAt[depth], look);
                }
            }
        }
    }
}
