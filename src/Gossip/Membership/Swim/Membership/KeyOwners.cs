using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Gossip.Primitives;

namespace Gossip;

/// <summary>
/// Gives each key an owner among some members, by rendezvous hashing. All nodes with the same members find the same owner, without a message. A member
/// that is added to n others takes over about 1/(n+1) of the keys, and no other key moves. Immutable.
/// </summary>
/// <remarks>
/// Nodes learn of a change one after the other, so two of them can name different owners for a moment, or for as long as the network is split. If two
/// nodes must never work on a key at once, take a lock.
/// </remarks>
public sealed class KeyOwners
{
    private readonly ulong[] _seeds;

    /// <summary>Shares the keys among members of your choice. For the members with a tag, use <see cref="ClusterView.GetOwners"/>.</summary>
    /// <param name="members">The members, in any order. Only their ids count, so a member that restarts with its id keeps its keys.</param>
    public KeyOwners(params IEnumerable<ClusterMember> members)
    {
        ArgumentNullException.ThrowIfNull(members);
        Members = [.. members.DistinctBy(static member => member.Id).OrderBy(static member => member.Id)];
        _seeds = [.. Members.Select(static member => SeededRandom.Mix(SeededRandom.Mix(member.Id.HighBits) ^ member.Id.LowBits))];
    }

    /// <summary>Gets the members that share the keys, ordered by identity.</summary>
    public ImmutableArray<ClusterMember> Members { get; }

    /// <summary>Finds the owner of a key. Its <see cref="ClusterMember.IsLocal"/> says whether that is this node.</summary>
    /// <param name="key">The key; case-sensitive.</param>
    /// <returns>The owner, or null if there are no members.</returns>
    public ClusterMember? Find(string key) => FindNext(Hash(key), previous: -1) is >= 0 and var index ? Members[index] : null;

    /// <summary>Finds the first owners of a key, for data that has several copies. Each takes over when those before it are gone.</summary>
    /// <param name="key">The key; case-sensitive.</param>
    /// <param name="count">The number of owners, at least 1.</param>
    /// <returns>The owners, the first one first. Fewer than <paramref name="count"/> if there are fewer members.</returns>
    public ImmutableArray<ClusterMember> Find(string key, int count)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(count);
        var owners = new ClusterMember[Math.Min(count, Members.Length)];
        var hash = Hash(key);
        var index = -1;
        for (var i = 0; i < owners.Length; i++)
        {
            index = FindNext(hash, index);
            owners[i] = Members[index];
        }

        return ImmutableCollectionsMarshal.AsImmutableArray(owners);
    }

    /// <summary>FNV-1a over the UTF-16 code units. Nodes of all versions must agree, so this function and the weights never change.</summary>
    private static ulong Hash(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        var hash = 0xCBF2_9CE4_8422_2325;
        foreach (var unit in key)
        {
            hash = (hash ^ unit) * 0x0000_0100_0000_01B3;
        }

        return SeededRandom.Mix(hash);
    }

    /// <summary>Finds the member with the highest weight below that of the previous one, or -1.</summary>
    private int FindNext(ulong hash, int previous)
    {
        var limit = previous < 0 ? UInt128.MaxValue : Weigh(hash, previous);
        var best = UInt128.Zero;
        var found = -1;
        for (var i = 0; i < _seeds.Length; i++)
        {
            var weight = Weigh(hash, i);
            if (weight < limit && weight >= best)
            {
                best = weight;
                found = i;
            }
        }

        return found;
    }

    /// <summary>The index breaks ties.</summary>
    private UInt128 Weigh(ulong hash, int index) => new(SeededRandom.Mix(hash ^ _seeds[index]), (ulong)index);
}
