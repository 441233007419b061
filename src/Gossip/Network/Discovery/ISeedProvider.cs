namespace Gossip;

/// <summary>
/// Provides seeds (addresses through which a node joins the cluster) that are known only at run time, for example from a service registry. The node calls the
/// provider at startup and then every 5 seconds, and uses the latest result. If a seed is not the address of a known member, the node tries to join through it
/// every 1 to 30 seconds. It also calls the provider before each of those attempts, and every 0.5 to 3 s while a member with a table reaches no seed.
/// </summary>
/// <remarks>Add it to <see cref="GossipOptions.SeedProviders"/>, or register it for dependency injection with <c>AddGossipSeedProvider</c>.</remarks>
public interface ISeedProvider
{
    /// <summary>Gets the current addresses.</summary>
    /// <param name="cancellationToken">
    /// Cancelled when the node stops, or when the call has taken a minute. The node does not call the provider again until this call has ended.
    /// </param>
    /// <returns>
    /// Addresses in any format that <see cref="GossipAddress"/> accepts. The list may be empty, and may contain this node's own address. Malformed addresses
    /// are logged and left out. If there are more than 1024 addresses, the node tries them in batches of 1024.
    /// </returns>
    /// <remarks>
    /// If the call throws, or has not returned after ten seconds, the node logs the problem and keeps using the previous result. A slow call is not cancelled
    /// at that point: it has up to a minute, and the node still uses its result.
    /// </remarks>
    ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken);
}
