using Gossip.Codecs;
using Xunit;

namespace Gossip.Tests.Codecs;

/// <summary>The comparer that native programs use for all received keys.</summary>
public sealed class CollisionSafeComparerTests
{
    /// <summary>All these numbers have the default hash code 0.</summary>
    private static readonly long[] Colliding = [.. Enumerable.Range(1, 5000).Select(static half => ((long)half << 32) | (uint)half)];

    [Fact]
    public void Numbers_with_equal_default_hash_codes_are_accepted()
    {
        Assert.Equal(Colliding.Length, Colliding.ToHashSet(CollisionSafeComparer<long>.Create()).Count);
        Assert.Equal(Colliding.Length, Colliding.Cast<object>().ToHashSet(CollisionSafeComparer<object>.Create()).Count);
    }

    [Fact]
    public void Other_keys_with_equal_hash_codes_are_refused() =>
        Assert.Throws<PayloadException>(() => Colliding.Select(TimeSpan.FromTicks).ToHashSet(CollisionSafeComparer<TimeSpan>.Create()));
}
