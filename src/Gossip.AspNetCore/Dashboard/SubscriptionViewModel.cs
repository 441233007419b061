using System.Collections.Immutable;

namespace Gossip.AspNetCore;

/// <summary>A subscription, with the number of members that have it and the names of the first few.</summary>
internal sealed record SubscriptionViewModel(string Pattern, string? QueueGroup, bool HandlesRequests, int Count, ImmutableArray<string> Members)
{
    /// <summary>The most subscriptions that an update reads from one member, and the most that it shows. A member can have 131 072.</summary>
    public const int MaxListed = 200;

    private const int MaxNames = 3;

    /// <summary>Lists the subscriptions of all members, those with the most subscribers first.</summary>
    public static (ImmutableArray<SubscriptionViewModel> Topics, bool HasMore) List(IGossipTopics topics, ClusterView view)
    {
        var all = view.Present
            .OrderBy(static member => member.Name, StringComparer.Ordinal)
            .SelectMany(member => topics.GetSubscriptions(member.Id, MaxListed + 1), static (member, subscription) => (member.Name, Key: subscription))
            .GroupBy(static entry => entry.Key, static entry => entry.Name)
            .ToList();
        var listed = all
            .OrderByDescending(static names => names.Count())
            .ThenBy(static names => names.Key.Pattern, StringComparer.Ordinal)
            .Take(MaxListed)
            .Select(static names =>
                new SubscriptionViewModel(names.Key.Pattern, names.Key.QueueGroup, names.Key.HandlesRequests, names.Count(), [.. names.Take(MaxNames)]));
        return ([.. listed], all.Count > MaxListed);
    }
}
