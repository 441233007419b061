using Gossip.Coordination;
using Xunit;

namespace Gossip.Tests.Coordination;

public sealed class WatchedNamesTests
{
    [Fact]
    public void Searches_find_what_a_scan_finds()
    {
        var random = new Random(7);
        for (var round = 0; round < 500; round++)
        {
            var names = SortedNames.Empty.Union(Enumerable.Range(0, random.Next(30)).Select(_ => Draw(0)));
            var keys = Enumerable.Range(0, 6).Select(_ => Draw(1)).Order(StringComparer.Ordinal).ToList();
            var ofSpan = new WatchedNames(names, SortedNames.Empty).PrefixesOf(new KeySpan(keys[0], keys[^1])).ToHashSet();

            Assert.Equal(names.Where(name => string.CompareOrdinal(name, keys[0]) >= 0), names.From(keys[0]));
            Assert.Equal(names.Where(name => keys[0].StartsWith(name, StringComparison.Ordinal)).Reverse(), names.PrefixesOf(keys[0]));
            Assert.Subset(ofSpan, keys.SelectMany(names.PrefixesOf).ToHashSet());
        }

        string Draw(int shortest) => random.GetString("abc", random.Next(shortest, 5));
    }

    [Theory]
    [InlineData("job/", 10_000)]
    [InlineData("jobs/😀😀😀😀😀😀😀😀😀😀😀😀😀😀😀😀", 250)]
    public void Cover_of_many_prefixes_fits_and_leaves_other_keys_out(string start, int count)
    {
        var names = SortedNames.Empty.Union(Enumerable.Range(0, count).Select(i => $"{start}{char.ConvertFromUtf32(0x20000 + i)}/state"));

        var cover = WatchPrefixSet.Of(new WatchedNames(names, SortedNames.Empty.Add("leader")));

        Assert.InRange(cover.Announcement.Length, 1, CoordinationInquiry.MaxBytes);
        Assert.True(CoordinationInquiry.TryRead(cover.Announcement, out var read));
        Assert.All(names, name => Assert.Contains(read.Watched, watched => name.StartsWith(watched.Name, StringComparison.Ordinal)));
        Assert.True(cover.Covers(new WatchedName("leader", IsLock: true)));
        Assert.False(cover.Covers(new WatchedName("jobless", IsLock: false)));
    }

    [Fact]
    public void Too_many_locks_ask_for_all_notifications()
    {
        var locks = SortedNames.Empty.Union(Enumerable.Range(0, CoordinationInquiry.MaxWatched + 1).Select(static i => $"{i}"));

        var cover = WatchPrefixSet.Of(new WatchedNames(SortedNames.Empty, locks));

        Assert.Empty(cover.Announcement);
        Assert.True(cover.Covers(new WatchedName("any", IsLock: false)));
    }
}
