using Gossip.Caching;
using Xunit;

namespace Gossip.WebFarm.Tests.Caching;

public sealed class EntryTableTests
{
    private const ulong Current = 7;
    private const int Budget = 1 << 20;

    private readonly EntryTable _table = new(Budget, TimeProvider.System);

    public EntryTableTests() => _table.BeginRound(Current);

    [Fact]
    public void Ten_times_the_budget_evicts_what_was_used_longest_ago()
    {
        for (var i = 0; i < 10 * Budget / 1024; i++)
        {
            _table.Write(Current, Item($"{i}", stamp: 1, size: 1024));
            Assert.True(Has("0"));
            Assert.InRange(_table.Bytes, 1, Budget);
        }

        Assert.False(Has("1"));
        Assert.InRange(_table.Bytes, Budget * 0.99, Budget);
    }

    [Theory]
    [InlineData("key")]
    [InlineData("tag")]
    public void Local_copy_is_refused_when_its_removal_came_here_before_it_reached_the_owner(string removed)
    {
        _table.Write(Current, CacheItem.Removal(removed) with { Stamp = 2 });
        _table.KeepLocalCopy(Current, Item("key", stamp: 1), _table.Position);
        Assert.False(Has("key"));
        _table.KeepLocalCopy(Current, Item("key", stamp: 3), _table.Position);
        Assert.True(Has("key"));
    }

    [Fact]
    public void Handed_over_entry_is_refused_after_a_removal_whose_record_was_evicted()
    {
        _table.Write(Current, CacheItem.Removal("key") with { Stamp = 2 });
        _table.Write(Current, Item("large", stamp: 1, size: Budget - 800));
        _table.Write(Current, CacheItem.Removal("large") with { Stamp = 2 });
        Assert.Equal(1, _table.Evictions);

        _table.TakeOver(Current, Item("key", stamp: 1));
        _table.TakeOver(Current, Item("other", stamp: 1));
        Assert.Equal((false, true), (Has("key"), Has("other")));
    }

    [Theory]
    [InlineData("key")]
    [InlineData("tag")]
    public void Removal_with_a_lower_stamp_learns_of_a_computed_value_that_is_under_way(string removed)
    {
        Assert.True(_table.TryReserve(Current, Item("key", stamp: 200), _table.Position));
        Assert.Equal((Outcome.Later, 200), _table.Write(Current, CacheItem.Removal(removed) with { Stamp = 100 }));
    }

    [Fact]
    public void Full_table_takes_over_an_entry_only_if_that_was_used_more_recently_than_its_own()
    {
        _table.TakeOver(Current, Item("own", stamp: 1, size: Budget - 1000) with { Idle = TimeSpan.FromHours(1) });
        _table.TakeOver(Current, Item("colder", stamp: 1) with { Idle = TimeSpan.FromHours(2) });
        _table.TakeOver(Current, Item("session", stamp: 1));
        Assert.Equal((false, false, true), (Has("own"), Has("colder"), Has("session")));
    }

    [Fact]
    public void Write_of_another_round_changes_nothing()
    {
        Assert.Equal(Outcome.OtherRound, _table.Write(Current + 1, Item("key", stamp: 1)).Outcome);
        Assert.Equal(0, _table.Count);
    }

    [Fact]
    public void Journal_gives_up_when_it_has_lost_a_write()
    {
        for (var i = 1; i <= WriteJournal.Capacity + 1; i++)
        {
            _table.Write(Current, Item("key", stamp: i));
        }

        Assert.Null(_table.WrittenSince(0));
        Assert.Equal([KeySpace.Hash("key")], _table.WrittenSince(1)!);
        Assert.Equal(1, _table.Drop([KeySpace.Hash("tag")]));
    }

    private static CacheItem Item(string key, long stamp, int size = 1) => new(key, new byte[size]) { Stamp = stamp, Tags = ["tag"] };

    private bool Has(string key) => _table.Read(Current, key).Outcome == Outcome.Done;
}
