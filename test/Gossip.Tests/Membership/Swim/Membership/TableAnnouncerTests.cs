using Gossip.Primitives;
using Gossip.Swim;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Swim.Membership;

public sealed class TableAnnouncerTests
{
    /// <summary>A call and a mark with all their fields.</summary>
    internal const string GoldenBody = "92011b" + "0a17" + "0a06c00002012cf7" + "1001" + "1803" + "2004" + "290500000000000000" + "1001"
        + "8a010f" + "090500000000000000" + "1006" + "1807" + "2001";

    internal static TableMembers Side { get; } = new(NodeEndpoint.FromIpv4(0xC000_0201, 11511), HasMajority: true, Members: 3, FirstGeneration: 4, Table: 5);

    [Fact]
    public void Recorded_call_is_read() => Assert.Equal(
        new NonMemberPacket(new TableIdTag(5, 6, 7, IsBorrowed: true), new TableAnnouncement(Side, IsAnswer: true), IsJoin: false),
        NonMemberPacket.Read(Convert.FromHexString(GoldenBody)));

    [Theory]
    [InlineData(2, 1, 1, false)] // the same table
    [InlineData(1, 0, 0, false)] // its predecessor
    [InlineData(3, 2, 2, false)] // its successor
    [InlineData(4, 1, 1, false)] // another successor of its predecessor
    [InlineData(5, 3, 3, false)] // too far to tell
    [InlineData(9, 0, 0, true)]
    [InlineData(8, 9, 1, true)]
    [InlineData(7, 8, 2, true)]
    public void Tables_are_foreign_only_if_their_histories_provably_differ(ulong table, ulong parent, int ordinal, bool isForeign)
    {
        var (own, other) = (new TableIdTag(2, Parent: 1, Ordinal: 1), new TableIdTag(table, parent, ordinal));

        Assert.Equal((isForeign, isForeign), (own.IsForeignTo(other), other.IsForeignTo(own)));
    }

    [Theory]
    [InlineData(0, false, false)] // borrowed
    [InlineData(0, true, true)]
    [InlineData(1, false, true)]
    public void Table_is_new_only_if_no_member_uses_it_without_telling_an_age(int age, bool isBorrowed, bool isNew)
    {
        var node = EngineHarness.Started('a', 'b');
        var mark = new TableIdTag(1);

        node.Receive(
            'b', (ref WireWriter writer) => TableIdTag.Write(ref writer, (int)MessageKind.TableIdTag, mark with { Age = age, IsBorrowed = isBorrowed }));
        node.Do((engine, now) => engine.SetTable(now, new LocalTableInfo(mark, HasMajority: true, [], IsInMemory: true)));

        Assert.Equal(isNew, node.Options.TableAges.GetLowestAge(node.Now.Time) < TimeSpan.FromSeconds(1));
    }

    [Fact]
    public void Calls_do_not_back_off_and_end_when_the_seed_is_back()
    {
        var member = EngineHarness.Started('a');
        SetTable(member, Side.Address);
        member.Advance(TimeSpan.FromMinutes(10));
        member.Take();

        member.Advance(member.Options.Timing.CallInterval * 10);
        Assert.InRange(member.Take().Count, 10, 32);

        SetTable(member);
        member.Advance(TimeSpan.FromMinutes(1));
        Assert.Empty(member.Take());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Slow]
    public void Mutated_calls_add_no_member(bool hasTable)
    {
        var (node, random) = (EngineHarness.Started('a'), new SeededRandom(1));
        if (hasTable)
        {
            SetTable(node);
        }

        for (var round = 0; round < 5000; round++)
        {
            var body = Convert.FromHexString(GoldenBody);
            body[^1] = 0; // the mark is the sender's own
            body[random.Next(body.Length)] = (byte)random.Next(256);
            node.Receive('b', (ref WireWriter writer) => writer.Raw(body));
            node.Advance(TimeSpan.FromMilliseconds(20));
        }

        Assert.Equal(1, node.Engine.Table.Count);
        Assert.Contains(node.Events, happened => happened.Kind == (hasTable ? EngineEventKind.OtherTable : EngineEventKind.Called));
    }

    private static void SetTable(EngineHarness node, params NodeEndpoint[] founders) =>
        node.Do((engine, now) => engine.SetTable(now, new LocalTableInfo(new TableIdTag(1, Parent: 2, Ordinal: 7), HasMajority: true, founders)));
}
