using Gossip.Engine;

namespace Gossip.Runtime;

/// <summary>What a starting node that may vote brings to a contest for its id. See <see cref="IdentityClaim"/>.</summary>
/// <param name="Store">The id of its durable store, or empty.</param>
/// <param name="Rank">The higher rank wins against a twin that starts at the same time.</param>
/// <param name="AwaitsOriginal">Whether the directory may be a copy, whose original is about to start at one of the seeds.</param>
/// <param name="IsNew">Whether the node has no stored data. It is then no copy, and may be the successor of a twin that is about to stop.</param>
/// <param name="GiveWay">Called when the node must not run. Gets the error. The twin is null if only other members have reported it.</param>
internal sealed record Claimant(Guid Store, byte Rank, bool AwaitsOriginal, bool IsNew, Func<Twin?, Exception> GiveWay);
