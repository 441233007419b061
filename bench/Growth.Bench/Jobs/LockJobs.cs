using System.Threading.Channels;
using static Growth.Bench.Job;

namespace Growth.Bench.Jobs;

/// <summary>Locks and their watches.</summary>
internal static class LockJobs
{
    public static IEnumerable<Job> All =>
    [
        new("take and release N locks", 550, Need.Linear, OfNodes, static (site, size) =>
            Cost.OfAsync(() => BesideLocksAsync(site, size, static _ => Task.CompletedTask))),
        new("200 lists of one lock, beside N locks", 550, Need.Flat, OfNodes, static (site, size) =>
            BesideLocksAsync(site, size, prefix => RepeatAsync(200, _ => site.Caller.Locks.ListAsync($"{prefix}0/")))),
        new("100 turns of one lock, beside N locks", 550, Need.Flat, OfNodes, static (site, size) =>
            BesideLocksAsync(site, size, _ => RepeatAsync(100, async _ => await (await site.Caller.Locks.AcquireAsync("turn")).DisposeAsync()))),
        new("10 turns of one of N watched locks", 170, Need.Flat, OfNodes, WatchAsync),
    ];

    /// <summary>Measures some work while the caller holds locks with the prefix that the work gets.</summary>
    public static async Task<Cost> BesideLocksAsync(Site site, int size, Func<string, Task> work)
    {
        var prefix = site.NewName();
        var held = await ManyAsync(size, i => site.Caller.Locks.AcquireAsync($"{prefix}{i}/"));
        var cost = await Cost.OfAsync(() => work(prefix));
        await ManyAsync(size, i => held[i].DisposeAsync().AsTask());
        return cost;
    }

    private static async Task<Cost> WatchAsync(Site site, int size)
    {
        var prefix = site.NewName();
        var seen = Channel.CreateUnbounded<int>();
        using var end = new CancellationTokenSource();
        var watches = Task.WhenAll(Enumerable.Range(0, size).Select(FollowAsync));
        await RepeatAsync(size, _ => seen.Reader.ReadAsync().AsTask());
        await TurnAsync(0);
        var cost = await Cost.OfAsync(() => RepeatAsync(10, TurnAsync));
        await end.CancelAsync();
        await watches.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return cost;

        async Task TurnAsync(int turn)
        {
            await using (await site.Server.Locks.AcquireAsync($"{prefix}{turn % size}"))
            {
                await seen.Reader.ReadAsync();
            }

            await seen.Reader.ReadAsync();
        }

        async Task FollowAsync(int number)
        {
            await foreach (var _ in site.Caller.Locks.WatchAsync($"{prefix}{number}", end.Token))
            {
                seen.Writer.TryWrite(number);
            }
        }
    }
}
