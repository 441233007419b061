namespace Gossip;

/// <summary>
/// A seed provider that lists <b>all</b> nodes which the platform runs, also those that are starting, stopping, unhealthy or unreachable. Adding one has the
/// effect of <see cref="GossipOptions.SeedsListAllNodes"/>.
/// </summary>
/// <remarks>
/// The node calls it every second. Return the nodes' advertised addresses within two seconds, as they were at most 30 seconds ago. Throw if you know only a
/// part of them, because a missing node can be removed from the voters.
/// </remarks>
public interface ICompleteSeedProvider : ISeedProvider;
