using Gossip.Caching;
using Xunit;

namespace Gossip.WebFarm.Tests.Caching;

public sealed class EntryTableTests
{
    private const ulong Current = 7;
    private const int Budget = 1 << 20, PageBudget = Budget / 2;
    private const string Key = "hkey", Tag = "Htag";

    private static readonly CacheMember Own = new(Current, default, Generation: 1, Slot: 0);

    private readonly EntryTable _table = new(new(Budget, PageBudget), TimeProvider.System);

    public EntryTableTests() => _table.Install(PartitionTable.Bootstrap(Own), Own);

    [Fact]
    public void Ten_times_the_budget_evicts_what_was_used_longest_ago()
    {
        for (var i = 0; i < 10 * Budget / 1024; i++)
        {
            _table.Write(Current, Item($"d{i}", stamp: 1, size: 1024));
            Assert.True(Has("d0"));
            Assert.InRange(_table.Budget.Bytes, 1, Budget);
        }

        Assert.False(Has("d1"));
        Assert.InRange(_table.Budget.Bytes, Budget * 0.99, Budget);
    }

    [Fact]
    public void Removal_is_outbid_by_an_evicted_entry_that_a_member_may_have_copied()
    {
        _table.Write(Current, Item(Key, stamp: 9, size: 1024));
        _table.Write(Current, Item("hlarge", stamp: 1, size: Budget - 1024));
        Assert.False(Has(Key));

        Assert.Equal([5], _table.Write(Current, CacheItem.Removal(Key) with { Stamp = 5 }).Outbid);
        Assert.Empty(_table.Write(Current, CacheItem.Removal(Key) with { Stamp = 10 }).Outbid);
    }

    [Theory]
    [InlineData(Budget / 4)]
    [InlineData(Budget * 3 / 4)]
    public void Pages_stay_within_their_limit_and_never_evict_a_session(int sessionBytes)
    {
        _table.Write(Current, Item("dsession", stamp: 1, sessionBytes));
        var limit = Math.Min(Budget, _table.Budget.Bytes + PageBudget);
        for (var i = 0; i < 100; i++)
        {
            _table.Write(Current, Item($"o{i}", stamp: 1, size: 20_000));
        }

        Assert.InRange(_table.Budget.Bytes, limit - 21_000, limit);
        _table.Write(Current, Item("dnext", stamp: 1, size: 30_000));
        Assert.True(Has("dsession") && Has("o99"));
    }

    [Theory]
    [InlineData(16, 8)]
    [InlineData(384, 96)]
    [InlineData(8192, 256)]
    public void Default_budget_is_a_quarter_of_the_memory_limit(long limit, long budget) =>
        Assert.Equal(budget << 20, GossipCacheOptions.DefaultBytes(limit << 20));

    [Theory]
    [InlineData(Key)]
    [InlineData(Tag)]
    public void Computed_or_copied_value_is_refused_after_a_removal_even_with_a_lower_stamp(string removed)
    {
        var mark = _table.Position;
        _table.Write(Current, CacheItem.Removal(removed) with { Stamp = 1 });

        _table.TakeOver(Current, requestedAt: 0, Item(Key, stamp: 2));
        Assert.Equal((Outcome.Outdated, false), (_table.Fill(Current, Item(Key, stamp: 3), mark), Has(Key)));
        Assert.Equal((Outcome.Done, true), (_table.Fill(Current, Item(Key, stamp: 3), _table.Position), Has(Key)));
    }

    [Fact]
    public void Handed_over_entry_is_refused_after_a_removal_whose_record_was_evicted()
    {
        _table.Write(Current, CacheItem.Removal(Key) with { Stamp = 2 });
        _table.Write(Current, Item("hlarge", stamp: 1, size: Budget - 800));
        _table.Write(Current, CacheItem.Removal("hlarge") with { Stamp = 2 });
        Assert.Equal(1, _table.Evictions);

        _table.TakeOver(Current, requestedAt: 0, Item(Key, stamp: 1), Item("hother", stamp: 1));

        Assert.Equal((false, true), (Has(Key), Has("hother")));
    }

    [Fact]
    public void Full_table_takes_over_an_entry_only_if_that_was_used_more_recently_than_its_own()
    {
        _table.TakeOver(Current, requestedAt: 0, Item("down", stamp: 1, size: Budget - 1000) with { Idle = TimeSpan.FromHours(1) });
        _table.TakeOver(Current, requestedAt: 0, Item("dcolder", stamp: 1) with { Idle = TimeSpan.FromHours(2) });
        _table.TakeOver(Current, requestedAt: 0, Item("dsession", stamp: 1));

        Assert.Equal((false, false, true), (Has("down"), Has("dcolder"), Has("dsession")));
    }

    [Fact]
    public void Copy_of_a_large_partition_has_each_entry_once()
    {
        var keys = Enumerable.Range(0, 10_000).Select(static i => $"d{i}").Where(static key => CacheKeyPrefixes.PartitionOf(key) == 0).Take(5).ToList();
        keys.ForEach(key => _table.Write(Current, Item(key, stamp: 1, size: 100_000)));

        var first = _table.Copy(Current, partition: 0, after: 0);
        var second = _table.Copy(Current, partition: 0, first.Position);

        Assert.Equal(keys, first.Items.Concat(second.Items).Select(static item => item.Key));
        Assert.Equal(0, second.Position);
    }

    [Fact]
    public void Write_of_another_table_changes_nothing()
    {
        Assert.Equal(Outcome.Refused, _table.Write(Current + 1, Item(Key, stamp: 1)).Outcome);
        Assert.Equal(0, _table.Budget.Count);
    }

    private static CacheItem Item(string key, long stamp, int size = 1) => new(key, new byte[size]) { Stamp = stamp, Tags = [Tag] };

    private bool Has(string key) => _table.TryRead(Current, key, out var item, out _) && item is not null;
}
