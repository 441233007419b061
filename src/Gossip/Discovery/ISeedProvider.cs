namespace Gossip;

/// <summary>
/// Provides addresses of other nodes that are known only at run time, for example from a service registry. The node asks at its start, then every
/// 5 seconds. While a seed leads to no known member, the node asks before each attempt to join through that seed. These attempts are 1 to 30 seconds
/// apart. The latest answer counts.
/// </summary>
/// <remarks>Add it to <see cref="GossipOptions.SeedProviders"/>, or as a service with <c>AddGossipSeedProvider</c>.</remarks>
public interface ISeedProvider
{
    /// <summary>Gets the current addresses.</summary>
    /// <param name="cancellationToken">
    /// Fires when the node stops, or when the call has taken a minute. The node asks again only after the call has ended.
    /// </param>
    /// <returns>
    /// Addresses in any format of <see cref="GossipAddress"/>. The list may be empty, and may contain this node's own address. Malformed addresses are
    /// logged and left out. Of more than 1024 addresses, the node tries 1024 at a time.
    /// </returns>
    /// <remarks>An exception, or no answer within ten seconds, is logged. The node then keeps using the previous answer.</remarks>
    ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken);
}
