using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

public sealed class PrefixListsTests
{
    [Theory]
    [InlineData(0, 48)]
    [InlineData(7, 8)]
    [InlineData(1000, 1)]
    public async Task Fuller_store_is_listed_in_smaller_groups(int entriesOfEach, int largestGroup)
    {
        var prefixes = Enumerable.Range(0, 49).Select(static number => $"{number}").ToList();
        List<string> asked = [];
        List<int> unread = [];

        await foreach (var _ in PrefixLists.ReadAsync(prefixes, List))
        {
            unread.Add(asked.Count - unread.Count);
        }

        Assert.Equal(prefixes, asked);
        Assert.Equal(prefixes.Count, unread.Count);
        Assert.Equal(largestGroup, unread.Max());

        Task<IReadOnlyList<int>> List(string prefix)
        {
            asked.Add(prefix);
            return Task.FromResult<IReadOnlyList<int>>(new int[entriesOfEach]);
        }
    }
}
