namespace Gossip.Silos;

/// <summary>What a notice needs of topics, so that all publishers know the subscriptions of a silo before it serves.</summary>
internal interface ISubscriptionExchange
{
    /// <summary>The version of this node's subscriptions.</summary>
    ulong OwnVersion { get; }

    /// <summary>Fetches a member's subscriptions, unless this node has that version. Only members have confirmed them, and clients publish too.</summary>
    Task LearnAsync(NodeInstance member, ulong version);
}
