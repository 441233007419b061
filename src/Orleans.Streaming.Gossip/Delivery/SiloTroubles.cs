using Gossip;

namespace Orleans.Streaming.Gossip;

/// <summary>Tells whether the cluster may be the cause of a failed delivery.</summary>
internal interface ISiloTroubles
{
    /// <summary>Stands for the present.</summary>
    long Mark { get; }

    bool HaveOccurredSince(long mark);
}

/// <summary>
/// Orleans gives a delivery up after a minute, and needs longer than that to declare the silos of a lost machine dead. It does not say why it has given up.
/// </summary>
internal sealed class SiloTroubles(IClusterMembershipService membership, GossipNode node) : ISiloTroubles
{
    public long Mark => membership.CurrentSnapshot.Version.Value;

    public bool HaveOccurredSince(long mark) => Mark != mark || node.Messages.Service.Silos.ListSilent().Any();
}
