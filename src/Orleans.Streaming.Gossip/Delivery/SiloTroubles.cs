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
internal sealed class SiloTroubles(IClusterMembershipService membership, GossipNode node) : ISiloTroubles
{
    public long Mark => membership.CurrentSnapshot.Version.Value;

    public bool MayHaveFailed(EventBatch batch, long mark) => Mark != mark || node.Messages.Service.Silos.ListSilent().Any() || IsNextStageFull(batch);

    /// <summary>Only deeper events can take the backlog beyond the room of this one. The consumer may then have been refused when it published.</summary>
    private bool IsNextStageFull(EventBatch batch) =>
        node.Coordination.Monitor.CurrentUsage?.Shares.FirstOrDefault(static share => share.Name == ShareKind.Events.Name()) is { } backlog
        && backlog.Size > backlog.Limit + Pipelines.HeadroomOf(batch.Depth) + UsageNotice.Step;
}
