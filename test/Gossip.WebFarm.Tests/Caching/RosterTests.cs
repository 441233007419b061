using Gossip.Caching;
using Xunit;

namespace Gossip.WebFarm.Tests.Caching;

/// <summary>Plays the exchange of the status in chosen orders. Each node is a letter, and a and b begin with one entry.</summary>
public sealed class RosterTests
{
    private readonly Dictionary<char, (Roster Roster, EntryTable Table)> _nodes = [];

    public RosterTests()
    {
        Meet("ab");
        Write("ab", "old");
    }

    [Fact]
    public void Newcomer_that_has_a_round_before_it_is_heard_drops_nothing()
    {
        JoinUnheard();
        Meet("abn");

        Assert.Equal(["old", "old"], Keys("ab"));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("ab")]
    public void Newcomer_that_is_cut_off_before_it_is_heard_drops_only_what_it_wrote(string heardFrom)
    {
        Write("ab", "changed");
        JoinUnheard(heardFrom);
        Meet("ab");
        Meet("n");
        Write("n", "changed");
        Meet("abn");

        Assert.Equal(["old", "old"], Keys("ab"));
    }

    [Fact]
    public void Node_that_is_cut_off_during_a_join_drops_all_if_the_writer_has_gone()
    {
        JoinUnheard();
        Meet("an");
        Write("a", "old");
        Meet("n");
        Meet("bn");

        Assert.Empty(Keys("b"));
    }

    [Fact]
    public void Node_that_was_cut_off_before_a_join_drops_all_although_it_speaks_first()
    {
        Meet("b");
        Meet("a");
        Write("a", "old");
        Meet("an");
        See("bn");
        Tell('b', 'n');
        Meet("bn");

        Assert.Empty(Keys("b"));
    }

    [Fact]
    public void Node_that_returns_before_the_writers_death_is_known_drops_all()
    {
        JoinUnheard("a");
        Meet("an");
        Write("a", "old");
        See("abn");
        Tell('n', 'b');
        Meet("bn");

        Assert.Empty(Keys("b"));
    }

    private static ClusterMember Member(char name, bool isLocal = false) => new(new NodeId(name)) { IsLocal = isLocal };

    private IEnumerable<string> Keys(string names) => names.SelectMany(name => _nodes[name].Table.Keys());

    private void JoinUnheard(string heardFrom = "ab")
    {
        See("abn");
        Assert.All(heardFrom, name => Assert.True(Tell(name, 'n')));
    }

    private void See(string side)
    {
        foreach (var name in side)
        {
            var table = new EntryTable(1 << 20, TimeProvider.System);
            _nodes.TryAdd(name, (new Roster(table, copies: 2), table));
        }

        foreach (var name in side)
        {
            _nodes[name].Roster.OnView(new ClusterView(_nodes.Keys.Select(other =>
                Member(other, other == name) with { State = side.Contains(other, StringComparison.Ordinal) ? MemberState.Alive : MemberState.Dead })));
        }
    }

    private void Meet(string side)
    {
        See(side);
        while (side.Any(from => side.Any(to => Tell(from, to))))
        {
        }

        Assert.NotEqual(Round.None, Assert.Single(side.Select(name => _nodes[name].Roster.Round.Id).Distinct()));
    }

    private bool Tell(char from, char to)
    {
        if (_nodes[from].Roster.StatusFor(Member(to).Instance) is not { } status)
        {
            return false;
        }

        Assert.NotNull(_nodes[to].Roster.OnStatus(Member(from).Instance, status));
        _nodes[from].Roster.OnAcknowledged(Member(to).Instance, status);
        return true;
    }

    private void Write(string owners, string key)
    {
        foreach (var (roster, table) in owners.Select(name => _nodes[name]))
        {
            Assert.Equal((Outcome.Done, 0), table.Write(roster.Round.Id, new CacheItem(key, new byte[1]) { Stamp = table.HighestStamp + 1 }));
        }
    }
}
