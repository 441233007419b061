using System.Threading.Channels;
using Gossip;
using static Growth.Bench.Job;

namespace Growth.Bench.Jobs;

/// <summary>The store and its watches.</summary>
internal static class StoreJobs
{
    public static IEnumerable<Job> All =>
    [
        new("write N entries", 2300, Need.Linear, OfNodes, WriteAsync),
        new("list N entries 5 times", 2300, Need.Linear, OfNodes, static (site, size) =>
            BesideEntriesAsync(site, size, prefix => RepeatAsync(5, _ => site.Caller.Store.ListAsync(prefix)))),
        new("300 reads, beside N entries", 2300, Need.Flat, OfNodes, static (site, size) =>
            BesideEntriesAsync(site, size, prefix => RepeatAsync(300, i => site.Caller.Store.GetAsync(prefix + i)))),
        new("start N watches", 1000, Need.Linear, OfNodes, static (site, size) =>
            Cost.OfAsync(() => BesideWatchesAsync(site, size, static (_, _) => Task.CompletedTask))),
        new("100 writes that concern none of N watches", 1000, Need.Flat, OfNodes, static (site, size) =>
            BesideWatchesAsync(site, size, (_, _) => RepeatAsync(100, i => WriteAndPauseAsync(site, i)))),
        new("100 writes that concern one of N watches", 1000, Need.Flat, OfNodes, static (site, size) =>
            BesideWatchesAsync(site, size, (prefix, seen) => RepeatAsync(100, i => WriteAndSeeAsync(site, $"{prefix}{i % size}/", seen)))),
    ];

    /// <summary>Measures some work while the store has entries with the prefix that the work gets.</summary>
    public static async Task<Cost> BesideEntriesAsync(Site site, int size, Func<string, Task> work)
    {
        var prefix = site.NewName();
        await FillAsync(site, size, i => prefix + i);
        var cost = await Cost.OfAsync(() => work(prefix));
        await ClearAsync(site, prefix);
        return cost;
    }

    private static async Task ClearAsync(Site site, string prefix)
    {
        foreach (var part in (await site.Server.Store.ListAsync(prefix)).Chunk(StoreTransaction.MaxCount))
        {
            await site.Server.Store.CommitAsync(changes => Array.ForEach(part, entry => changes.Delete(entry.Key)));
        }
    }

    private static Task FillAsync(Site site, int count, Func<int, string> keyOf)
    {
        var parts = Enumerable.Range(0, count).Chunk(50).ToList();
        return RepeatAsync(parts.Count, part => site.Caller.Store.CommitAsync(changes => Array.ForEach(parts[part], i => changes.Set(keyOf(i), "a value"))));
    }

    private static async Task<Cost> WriteAsync(Site site, int size)
    {
        var prefix = site.NewName();
        var cost = await Cost.OfAsync(() => FillAsync(site, size, i => prefix + i));
        await ClearAsync(site, prefix);
        return cost;
    }

    /// <summary>The pause is longer than that between two notifications, so each write can cause one.</summary>
    private static async Task WriteAndPauseAsync(Site site, int value)
    {
        await site.Server.Store.SetAsync("unwatched", value);
        await Task.Delay(11);
    }

    private static async Task WriteAndSeeAsync(Site site, string key, ChannelReader<string> seen)
    {
        await site.Server.Store.SetAsync(key, "changed");
        await seen.ReadAsync();
    }

    /// <summary>Each watch has a key of its own. The work gets their prefix, and the keys that the watches see.</summary>
    private static async Task<Cost> BesideWatchesAsync(Site site, int size, Func<string, ChannelReader<string>, Task> work)
    {
        var prefix = site.NewName();
        var seen = Channel.CreateUnbounded<string>();
        using var end = new CancellationTokenSource();
        await FillAsync(site, size, i => $"{prefix}{i}/");
        var watches = Task.WhenAll(Enumerable.Range(0, size).Select(WatchAsync));
        await RepeatAsync(size, _ => seen.Reader.ReadAsync().AsTask());
        await WriteAndSeeAsync(site, $"{prefix}0/", seen.Reader);
        var cost = await Cost.OfAsync(() => work(prefix, seen.Reader));
        await end.CancelAsync();
        await watches.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ClearAsync(site, prefix);
        return cost;

        async Task WatchAsync(int number)
        {
            await foreach (var change in site.Caller.Store.WatchAsync($"{prefix}{number}/", end.Token))
            {
                seen.Writer.TryWrite(change.Key);
            }
        }
    }
}
