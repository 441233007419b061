using Gossip.Coordination;
using Gossip.Testing;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>Lists and watches that a voter answers, in virtual time.</summary>
[Virtual]
public sealed class NodeReadsTests
{
    private const int Count = 20;

    private static readonly string[] Voters = ["a", "b", "c"];
    private static readonly byte[] Value = new byte[StoreQuery.PageBytes / 8];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Pages_come_from_one_snapshot_which_the_voter_drops_after_a_pause()
    {
        await using var cluster = await MemoryNodes.StartAsync("a");
        var (writer, reader) = (cluster["a"].Store, (await AddReaderAsync(cluster)).Store);
        await cluster.RunAsync(Task.WhenAll(Enumerable.Range(10, Count).Select(i => writer.SetAsync($"p/{i}", Value, Token))), Token);
        var expected = (await cluster.RunAsync(writer.ListAsync("p/", Token), Token)).Select(static entry => entry.ToString()).ToList();
        await using var entries = reader.EnumerateAsync("p/", Token).GetAsyncEnumerator(Token);
        await using var paused = reader.EnumerateAsync("p/", Token).GetAsyncEnumerator(Token);
        var (first, _) = (await NextAsync(cluster, entries), await NextAsync(cluster, paused));

        await cluster.RunAsync(writer.CommitAsync(static changes => changes.Delete("p/29").Set("p/28", "new").Set("p/99", "new"), Token), Token);

        Assert.Equal(Count, expected.Count);
        Assert.Equal(expected, [first.ToString(), .. await cluster.RunAsync(RestAsync(entries), Token)]);
        await cluster.AdvanceAsync(ReadHandler.Retention + TimeSpan.FromSeconds(2), Token);
        var error = await Assert.ThrowsAsync<CoordinationUnavailableException>(() => cluster.RunAsync(RestAsync(paused), Token));
        Assert.Contains("Read the list again", error.Message, StringComparison.Ordinal);
        Assert.Equal("p/99", (await cluster.RunAsync(reader.ListAsync("p/", Token), Token))[Count - 1].Key);
    }

    [Fact]
    public async Task Read_that_needs_only_a_version_which_the_node_has_read_asks_no_voter()
    {
        await using var cluster = await MemoryNodes.StartAsync(Voters);
        var store = cluster["a"].Store;
        var written = (await cluster.RunAsync(store.SetAsync("k", "one", Token), Token))!;
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10), Token);
        await cluster.RunAsync(store.GetAsync("other", Token), Token);

        var known = store.GetAtLeastAsync("k", written.Version, Token);
        Assert.True(known.IsCompletedSuccessfully);
        Assert.Equal(written.Version, (await known)!.Version);

        var later = (await cluster.RunAsync(cluster["b"].Store.SetAsync("k", "two", Token), Token))!;
        Assert.Equal(later.Version, (await cluster.RunAsync(store.GetAtLeastAsync("k", later.Version, Token), Token))!.Version);
    }

    [Fact]
    public async Task Voter_reads_a_further_page_of_its_own_snapshot()
    {
        await using var cluster = await MemoryNodes.StartAsync("a");
        var (voter, reader) = (cluster["a"], await AddReaderAsync(cluster));
        await cluster.RunAsync(Task.WhenAll(Enumerable.Range(10, Count).Select(i => reader.Store.SetAsync($"p/{i}", Value, Token))), Token);

        // A voter's own first page names a snapshot only if it races with a write. That of another node always does.
        var first = await ReadAsync(reader, new StoreQuery(ReadKind.Entries, "p/"));
        var second = await ReadAsync(voter, first.Next!);

        Assert.Equal(voter.Id, first.Next!.Source);
        Assert.Equal($"p/{10 + first.Entries.Length}", second.Entries[0].Key);

        Task<StoreQueryResult> ReadAsync(GossipNode node, StoreQuery question) =>
            cluster.RunAsync(node.Coordination.Host!.Reads.ReadAsync(question, Token).AsTask(), Token);
    }

    [Fact]
    public async Task Watches_follow_new_voters_and_outlive_a_lost_majority()
    {
        await using var cluster = await MemoryNodes.StartAsync(Voters);
        await cluster.RunAsync(cluster["a"].Store.SetAsync("config/a", "0", Token), Token);
        var reader = await AddReaderAsync(cluster);
        await using var changes = reader.Store.WatchAsync("config/", Token).GetAsyncEnumerator(Token);
        await NextAsync(cluster, changes);
        await WriteAndSeeAsync("b", "1");

        cluster.Cut("a");
        cluster.Cut("b");
        var waiting = changes.MoveNextAsync().AsTask();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(3), Token);
        cluster.Heal();
        await cluster.RunAsync(cluster["c"].Store.SetAsync("config/a", "2", Token), Token);
        Assert.True(await cluster.RunAsync(waiting, Token));
        Assert.Equal(("2", false), (changes.Current.Entry!.ReadText(), changes.Current.HasGap));

        await cluster.AddAsync("d", cancellationToken: Token);
        await cluster.StopAsync("a");
        await WriteAndSeeAsync("d", "3");
        Assert.Null(reader.Coordination.Host!.Register.Held);

        async Task WriteAndSeeAsync(string writer, string value)
        {
            await cluster.RunAsync(cluster[writer].Store.SetAsync("config/a", value, Token), Token);
            var change = await NextAsync(cluster, changes);
            Assert.Equal((value, false), (change.Entry!.ReadText(), change.HasGap));
        }
    }

    [Fact]
    public async Task Watch_is_woken_by_its_own_keys_only()
    {
        await using var cluster = await MemoryNodes.StartAsync("a");
        var (writer, reader) = (cluster["a"].Store, await AddReaderAsync(cluster));
        await cluster.RunAsync(writer.SetAsync("busy", 0, Token), Token);
        await using var answers = reader.Coordination.WatchAsync(static () => new StoreQuery(ReadKind.Entries, "quiet"), Token).GetAsyncEnumerator(Token);
        var (reads, began) = (0, cluster.Time.GetUtcNow());
        var watch = WatchAsync();
        await cluster.UntilAsync(() => Volatile.Read(ref reads) > 0, cancellationToken: Token);

        for (var i = 0; i < 50; i++)
        {
            await cluster.RunAsync(writer.IncrementAsync("busy", Token), Token);
            await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(20), Token);
        }

        await cluster.RunAsync(writer.SetAsync("quiet", 1, Token), Token);
        await cluster.RunAsync(watch, Token);

        // Besides the first read and the last, the new lease causes up to three, and each renewal one.
        Assert.InRange(reads, 2, 6 + ((cluster.Time.GetUtcNow() - began) / WatchFilter.Period));

        async Task WatchAsync()
        {
            while (await answers.MoveNextAsync() && Interlocked.Increment(ref reads) > 0 && answers.Current.Entries.IsEmpty)
            {
            }
        }
    }

    private static Task<GossipNode> AddReaderAsync(GossipTestCluster cluster) =>
        cluster.AddAsync("reader", static options => options.Table!.Votes = false, Token);

    private static async Task<T> NextAsync<T>(GossipTestCluster cluster, IAsyncEnumerator<T> items)
    {
        Assert.True(await cluster.RunAsync(items.MoveNextAsync().AsTask(), Token));
        return items.Current;
    }

    private static async Task<List<string>> RestAsync(IAsyncEnumerator<StoreEntry> entries)
    {
        List<string> rest = [];
        while (await entries.MoveNextAsync())
        {
            rest.Add(entries.Current.ToString());
        }

        return rest;
    }
}
