namespace Gossip.Silos;

/// <summary>What a notice needs of topics, so that all publishers know the subscriptions of a silo before it serves.</summary>
internal interface ISubscriptionExchange
{
    /// <summary>The version of this node's subscriptions.</summary>
    ulong OwnVersion { get; }

    /// <summary>
    /// Fetches a member's subscriptions, unless this node has that version. Clients need this, because only members confirm a new subscription.
    /// </summary>
    Task LearnAsync(NodeInstance member, ulong version);
}
