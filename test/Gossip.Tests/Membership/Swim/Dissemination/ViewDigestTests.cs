using Gossip.Primitives;
using Gossip.Swim;
using Xunit;

namespace Gossip.Tests.Swim.Dissemination;

public class ViewDigestTests
{
    [Theory]
    [InlineData(0, 1)]
    [InlineData(3, 1)]
    [InlineData(8, 2)]
    [InlineData(20, 8)]
    [InlineData(512, 128)]
    [InlineData(100_000, 128)]
    public void Number_of_buckets_grows_with_the_table_up_to_a_limit(int members, int buckets) =>
        Assert.Equal(buckets, ViewDigest.BucketsFor(members));

    [Fact]
    public void Digest_does_not_depend_on_the_order_of_members() =>
        Assert.Equal(Digest(Table('b', 'c', 'd', 'e')), Digest(Table('e', 'c', 'b', 'd')));

    [Fact]
    public void Change_of_a_member_changes_only_its_own_bucket()
    {
        var before = Digest(Table('b', 'c', 'd', 'e'));
        Action<EngineContext, Member>[] changes =
        [
            (_, member) => member.Incarnation++,
            (context, member) => context.Table.SetState(member, MemberState.Leaving, Instant.Zero),
            (context, member) => context.Table.SetState(member, MemberState.Dead, Instant.Zero),
            (context, member) => context.Table.SetState(member, MemberState.Left, Instant.Zero),
            (_, member) => member.BeginGeneration(TestNodes.Instance('c', generation: 2)),
            (_, member) =>
            {
                member.Metadata.Set(MetadataKind.Tag, "web", true, stamp: 1);
                member.MarkChanged();
            },
        ];
        foreach (var change in changes)
        {
            var context = Table('b', 'c', 'd', 'e');
            context.Table.TryFind(TestNodes.Id('c'), out var member);
            change(context, member!);
            var differing = Digest(context).Zip(before).Select((pair, bucket) => (pair, bucket)).Where(item => item.pair.First != item.pair.Second);

            Assert.Equal([ViewDigest.BucketOf(TestNodes.Id('c'), before.Length)], differing.Select(item => item.bucket));
        }
    }

    [Fact]
    public void Digest_that_follows_changes_equals_that_of_a_new_table()
    {
        var context = Table('b', 'c', 'd');
        foreach (var state in (ReadOnlySpan<MemberState>)[MemberState.Dead, MemberState.Alive, MemberState.Left, MemberState.Dead])
        {
            context.Table.SetState(context.Table[2]!, state, Instant.Zero);
            var other = Table('b', 'c', 'd');
            other.Table.SetState(other.Table[2]!, state, Instant.Zero);

            Assert.Equal(Digest(other), Digest(context));
        }

        context.Table.Remove(context.Table[2]!);
        Assert.Equal(Digest(Table('b', 'd')), Digest(context));

        context.AddAlive('e');
        Assert.Equal(Digest(Table('b', 'd', 'e')), Digest(context));
    }

    [Fact]
    public void Suspicion_does_not_change_the_digest()
    {
        var before = Digest(Table('b', 'c'));
        var context = Table('b', 'c');
        context.Table.SetState(context.Table[1]!, MemberState.Suspect, Instant.Zero);

        Assert.Equal(before, Digest(context));
    }

    [Fact]
    public void Tombstones_past_half_their_retention_are_left_out_of_a_digest()
    {
        var context = Table('b', 'c');
        var half = context.Timing.TombstoneRetention.Ticks / 2;
        context.Table.SetState(context.Table[1]!, MemberState.Dead, Instant.Zero);

        Assert.NotEqual(Digest(Table('c')), Digest(context, new Instant(half - 1)));
        Assert.Equal(Digest(Table('c')), Digest(context, new Instant(half)));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(7, false)]
    [InlineData(8, true)]
    [InlineData(24, false)]
    [InlineData(32, true)]
    [InlineData(1024, true)]
    [InlineData(2048, false)]
    public void Digest_without_a_valid_power_of_two_of_buckets_is_rejected(int bytes, bool accepted)
    {
        var source = new byte[bytes];
        source.AsSpan().Fill(7);
        var buckets = new ulong[ViewDigest.MaxBuckets];

        Assert.Equal(accepted, ViewDigest.TryRead(source, buckets, out var count));
        if (accepted)
        {
            var written = new byte[bytes];
            ViewDigest.Write(buckets.AsSpan(0, count), written);
            Assert.Equal(source, written);
        }
    }

    private static EngineContext Table(params ReadOnlySpan<char> members)
    {
        var context = TestNodes.Context(TestNodes.Options('!'));
        foreach (var member in members)
        {
            context.AddAlive(member);
        }

        return context;
    }

    private static ulong[] Digest(EngineContext context, Instant now = default)
    {
        const int buckets = 4;
        var digest = new ulong[buckets];
        context.Table.Sums.Compute(context.Table, context.Timing, now, digest);
        return digest;
    }
}
