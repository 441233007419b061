using System.Buffers.Binary;
using System.Numerics;
using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>
/// A summary of a node's view of the members. Members are assigned to buckets by node id, and a bucket's value is the sum of its members' hashes. Two nodes
/// with the same view have the same digest, regardless of the order in which they learned about the members.
/// </summary>
internal static class ViewDigest
{
    /// <summary>The maximum number of buckets. A digest of this size still fits in a datagram of the default size.</summary>
    public const int MaxBuckets = 128;

    private const int MembersPerBucket = 4;

    /// <summary>Gets the number of buckets for a number of members. It is a power of two, so masking a node id gives its bucket.</summary>
    public static int BucketsFor(int members) =>
        (int)Math.Min(MaxBuckets, BitOperations.RoundUpToPowerOf2((uint)Math.Max(1, members / MembersPerBucket)));

    public static int BucketOf(NodeId id, int buckets) => (int)(id.LowBits & (ulong)(buckets - 1));

    /// <summary>
    /// Whether a digest includes a member. Dead and left members are omitted in the second half of their retention period. Otherwise nodes would keep sending
    /// such members back to each other, because each node forgets them at a slightly different time. A client omits itself, because no other node has the
    /// client in its view.
    /// </summary>
    public static bool IsIncluded(Member member, ProtocolTiming timing, Instant now) =>
        !member.IsClient && (!member.IsGone || now - member.StateSince < timing.TombstoneRetention.DividedBy(2));

    /// <summary>
    /// Ranks the states that two nodes must agree on. Suspected ranks the same as alive, because a suspicion is transient and spreads only as a rumour.
    /// </summary>
    public static int Rank(MemberState state) => state switch
    {
        MemberState.Leaving => 1,
        MemberState.Dead => 2,
        MemberState.Left => 3,
        _ => 0,
    };

    public static void Write(ReadOnlySpan<ulong> buckets, Span<byte> destination)
    {
        for (var i = 0; i < buckets.Length; i++)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(destination[(i * sizeof(ulong))..], buckets[i]);
        }
    }

    public static bool TryRead(ReadOnlySpan<byte> source, Span<ulong> buckets, out int count)
    {
        count = source.Length / sizeof(ulong);
        if (source.Length % sizeof(ulong) != 0 || count > buckets.Length || !BitOperations.IsPow2(count))
        {
            return false;
        }

        for (var i = 0; i < count; i++)
        {
            buckets[i] = BinaryPrimitives.ReadUInt64LittleEndian(source[(i * sizeof(ulong))..]);
        }

        return true;
    }

    public static ulong Hash(Member member)
    {
        var hash = SeededRandom.Mix(member.Id.LowBits ^ SeededRandom.Mix(member.Instance.Generation));
        hash = SeededRandom.Mix(hash + member.Incarnation);
        hash = SeededRandom.Mix(hash + (ulong)Rank(member.State));
        return SeededRandom.Mix(hash + member.Metadata.Version);
    }
}
