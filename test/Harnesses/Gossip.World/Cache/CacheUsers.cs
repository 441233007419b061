using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;

namespace Gossip.World;

/// <summary>
/// Writes and reads a few keys from all nodes at once, and checks that no read gets an old value, and that no entry is lost without a reason.
/// </summary>
internal sealed class CacheUsers(NodeWorld world, Casualties casualties)
{
    private const int BusyKeys = 12, RestingKeys = 150, Prices = 4;
    private const string Resting = "kept";

    private static readonly HybridCacheEntryOptions LocalOnly = new() { Flags = HybridCacheEntryFlags.DisableDistributedCache };

    private readonly Dictionary<string, List<Write>> _writes = [];

    /// <summary>For each price: its version in the database, and the latest version whose removal from the cache has returned.</summary>
    private readonly (int Stored, int Announced)[] _prices = new (int, int)[Prices];

    private int _lastValue;

    /// <summary>Gives the longest wait for a call that began at a time at a healthy node, where none may fail. Null if calls may wait and fail.</summary>
    public Func<TimeSpan, double>? Patience { get; set; }

    public double LongestWait { get; private set; }

    public int Reads { get; private set; }

    private TimeSpan Now => world.Time.Now;

    public Task FillAsync(NodeProcess process) => Task.WhenAll(Enumerable.Range(0, RestingKeys).Select(i => WriteAsync(process, $"resting/{i}", Resting)));

    public Task ReadAllAsync(NodeProcess process) => Task.WhenAll(_writes.Keys.ToList().Select(key => ReadAsync(process, key)));

    /// <summary>Begins calls whether or not earlier ones have returned.</summary>
    public async Task RunAsync(NodeProcess process)
    {
        for (; !process.Ended.IsCompleted && !process.HasCrashed; await process.PassAsync(world.Between(0.001, 0.2)))
        {
            world.Watch(process.RunningSince is null ? Task.CompletedTask : CallAsync(process));
        }
    }

    private async Task CallAsync(NodeProcess process)
    {
        var (start, key, price, error) = (Now, $"busy/{world.Random.Next(BusyKeys)}", world.Random.Next(Prices), default(Exception));
        try
        {
            await (world.Random.Next(20) switch
            {
                < 4 => WriteAsync(process, key, $"{++_lastValue}"),
                < 5 => WriteAsync(process, key, value: null),
                < 12 => ReadAsync(process, key),
                < 14 => ReadAsync(process, $"resting/{world.Random.Next(RestingKeys)}"),
                < 15 => ChangePriceAsync(process, price),
                _ => ReadPriceAsync(process, price),
            });
        }
        catch (Exception e) when (e is GossipCacheException || (e is ObjectDisposedException && process.IsEnding))
        {
            error = e;
        }

        if (Patience is { } patience && !process.IsEnding && !casualties.IsStricken(process, start))
        {
            var waited = (Now - start).TotalSeconds;
            LongestWait = Math.Max(LongestWait, waited);
            if (error is not null || waited > patience(start))
            {
                throw new ViolationException("healthy node", $"a call of {process} ended after {waited:F2} s. {error?.Message}");
            }
        }
    }

    private async Task WriteAsync(NodeProcess process, string key, string? value)
    {
        var (write, cache) = (new Write(value, Now), process.Get<IDistributedCache>());
        HistoryOf(key).Add(write);
        try
        {
            await (value is null ? cache.RemoveAsync(key) : cache.SetStringAsync(key, value));
            write.IsAcknowledged = !process.HasCrashed;
        }
        finally
        {
            write.End = Now;
        }
    }

    private async Task ReadAsync(NodeProcess process, string key)
    {
        var start = Now;
        var value = await process.Get<IDistributedCache>().GetStringAsync(key);
        var latest = HistoryOf(key).FindLast(write => write.IsAcknowledged && write.End < start);
        Reads++;
        if (latest is null || process.HasCrashed || HistoryOf(key).Exists(write => write.Value == value && write.End >= latest.Start))
        {
            return;
        }

        if (value is null && casualties.MayHaveLost(key, latest.Start))
        {
            world.Excuses.Add(Excuse.CacheCopiesLost);
            return;
        }

        // After an even split, the keys that were written meanwhile are removed.
        var isDueToTie = value is null ? latest.Value != Resting && casualties.WasSplit(latest.Start) : casualties.WasSplit(start);
        if (!isDueToTie)
        {
            throw new ViolationException(
                value is null ? "lost entry" : "old value", $"{process} read '{value}' from {key}, after '{latest.Value}' at {latest.End.TotalSeconds:F3} s");
        }

        world.Excuses.Add(Excuse.CacheTie);
    }

    private async Task ChangePriceAsync(NodeProcess process, int price)
    {
        var (version, cache) = (++_prices[price].Stored, process.Get<HybridCache>());
        await (version % 2 == 0 ? cache.RemoveAsync($"{price}") : cache.RemoveByTagAsync($"{price}"));
        _prices[price].Announced = Math.Max(_prices[price].Announced, process.HasCrashed ? 0 : version);
    }

    private async Task ReadPriceAsync(NodeProcess process, int price)
    {
        var (start, announced) = (Now, _prices[price].Announced);
        var options = price == 0 && !casualties.AllowsStaleValues ? LocalOnly : null;
        var version = await process.Get<HybridCache>().GetOrCreateAsync($"{price}", QueryAsync, options, tags: [$"{price}"]);
        if (version >= announced || process.HasCrashed)
        {
            return;
        }

        if (!casualties.WasSplit(start))
        {
            throw new ViolationException("old copy", $"{process} read version {version} of price {price} after the removal for version {announced}");
        }

        world.Excuses.Add(Excuse.CacheTie);

        async ValueTask<int> QueryAsync(CancellationToken _)
        {
            var stored = _prices[price].Stored;
            await process.PassAsync(world.Between(0, 0.1));
            return stored;
        }
    }

    private List<Write> HistoryOf(string key) => _writes.TryGetValue(key, out var history) ? history : _writes[key] = [];

    private sealed record Write(string? Value, TimeSpan Start)
    {
        public TimeSpan End { get; set; } = TimeSpan.MaxValue;

        public bool IsAcknowledged { get; set; }
    }
}
