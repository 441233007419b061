using Gossip.Silos;

namespace Gossip.Topics;

/// <inheritdoc/>
internal sealed class SubscriptionExchange(LocalSubscriptions local, InterestTracker tracker) : ISubscriptionExchange
{
    public ulong OwnVersion => local.Version;

    public Task LearnAsync(NodeInstance member, ulong version) => tracker.LearnAsync(member, version);
}
