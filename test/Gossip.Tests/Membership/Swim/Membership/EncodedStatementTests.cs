using Gossip.Primitives;
using Gossip.Swim;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Swim.Membership;

public sealed class EncodedStatementTests
{
    private readonly EngineContext _context = TestNodes.Context(TestNodes.Options('a'));

    [Fact]
    public void Unchanged_member_is_encoded_and_recognized_by_the_same_bytes()
    {
        var member = _context.AddAlive('b');
        var first = Write(member);

        Assert.Equal(first, Write(member));
        Assert.True(_context.Table.MatchesCachedStatement(Body(first)));
    }

    [Fact]
    public void Every_change_of_a_member_renews_its_encoded_statement()
    {
        Action<Member>[] changes =
        [
            member => member.Incarnation++,
            member => _context.Table.SetState(member, MemberState.Leaving, Instant.Zero),
            member => _context.Table.SetState(member, MemberState.Dead, Instant.Zero),
            member => member.Endpoint = TestNodes.Endpoint('x'),
            member => member.Traits = MemberTraits.StreamOnly,
            member => member.BeginGeneration(TestNodes.Instance('b', generation: 2)),
            member =>
            {
                member.Metadata.Set(MetadataKind.Tag, "web", true, stamp: 1);
                member.MarkChanged();
            },
        ];
        var member = _context.AddAlive('b');
        foreach (var change in changes)
        {
            var before = Write(member);
            change(member);

            Assert.False(_context.Table.MatchesCachedStatement(Body(before)));
            Assert.NotEqual(before, Write(member));
            Assert.Equal(Fresh(member), Write(member));
            _context.Table.SetState(member, MemberState.Alive, Instant.Zero);
        }
    }

    [Fact]
    public void Statement_of_a_dead_member_is_not_cached()
    {
        var member = _context.AddAlive('b');
        _context.Table.SetState(member, MemberState.Dead, Instant.Zero);
        Write(member);

        Assert.True(member.Encoded.IsEmpty);
    }

    [Fact]
    public void Largest_statement_of_an_alive_member_fits_the_cache()
    {
        var member = _context.AddAlive('b');
        member.BeginGeneration(TestNodes.Instance('b', MemberStatement.MaxGeneration));
        member.Endpoint = new Gossip.Primitives.NodeEndpoint(UInt128.MaxValue, 1);
        member.Incarnation = MemberStatement.MaxIncarnation;
        member.Traits = MemberTraits.StreamOnly | MemberTraits.Forgotten;
        member.Metadata.Set(MetadataKind.Tag, "web", true, stamp: ulong.MaxValue);

        Assert.Equal(Fresh(member), Write(member));
        Assert.False(member.Encoded.IsEmpty);
    }

    private static byte[] Write(Member member)
    {
        var writer = new WireWriter(new byte[256]);
        member.WriteStatement(ref writer, Instant.Zero);
        return writer.Written.ToArray();
    }

    private static byte[] Fresh(Member member)
    {
        var writer = new WireWriter(new byte[256]);
        member.ToStatement(Instant.Zero, history: false).Write(ref writer);
        return writer.Written.ToArray();
    }

    private static ReadOnlySpan<byte> Body(byte[] message)
    {
        var reader = new WireReader(message);
        Assert.True(reader.Next());
        return reader.Bytes;
    }
}
