using System.Collections.Immutable;

namespace Gossip.Caching;

/// <summary>
/// A time in which all nodes of the cache agree on who they are, and so on the owners of each key. Every request names its round, and a node in another
/// round refuses it. So no write misses a node that could still serve the old value.
/// </summary>
/// <param name="Id">The same on all its nodes, and never used again. <see cref="None"/> while the nodes disagree.</param>
/// <param name="Members">The nodes of the cache, including this one.</param>
/// <param name="Owners">Those that keep entries.</param>
/// <param name="Copies">The number of owners of a key.</param>
/// <param name="IsSettled">Whether all have handed over their entries. Until then any member may have any key, so writes go to all.</param>
internal sealed record Round(ulong Id, ImmutableArray<ClusterMember> Members, KeyOwners Owners, int Copies, bool IsSettled)
{
    public const ulong None = 0;

    public static Round BeforeStart { get; } = new(None, [], new KeyOwners(), Copies: 1, IsSettled: false);

    /// <summary>The last settled round and the later ones, as far as their owners differ from those of this one.</summary>
    public ImmutableArray<Round> History { get; init; } = [];

    public ImmutableArray<ClusterMember> OwnersOf(string key) => Owners.Find(key, Copies);

    /// <summary>Whether an owner has the entry already, because it has owned the key all along.</summary>
    public bool HasAlwaysOwned(ClusterMember owner, string key) => History.All(past => past.OwnersOf(key).Any(other => other.Instance == owner.Instance));

    public bool HasSameOwners(Round other) => Copies == other.Copies
        && Owners.Members.Select(static member => member.Instance).SequenceEqual(other.Owners.Members.Select(static member => member.Instance));
}
