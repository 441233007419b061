namespace Orleans.Clustering.Gossip;

/// <summary>
/// Lists the prefixes of a range of hashes in few round trips. The more entries the first prefix has, the fewer are listed together. Orleans asks for all of a
/// silo's ranges at once, so the answers of a full store would otherwise fill the memory, and hold up all other reads.
/// </summary>
internal static class PrefixLists
{
    /// <summary>More than the prefixes of any range.</summary>
    private const int MaxConcurrency = 64;

    public static async IAsyncEnumerable<IReadOnlyList<T>> ReadAsync<T>(IReadOnlyList<string> prefixes, Func<string, Task<IReadOnlyList<T>>> list)
    {
        var first = await list(prefixes[0]).ConfigureAwait(false);
        yield return first;

        var concurrency = Math.Max(1, MaxConcurrency / (1 + first.Count));
        foreach (var group in prefixes.Skip(1).Chunk(concurrency))
        {
            foreach (var entries in await Task.WhenAll(group.Select(list)).ConfigureAwait(false))
            {
                yield return entries;
            }
        }
    }
}
