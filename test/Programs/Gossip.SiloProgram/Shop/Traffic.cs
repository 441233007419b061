using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.SiloProgram.Shop;

/// <summary>Calls counters and new grains. It repeats no call, and starts them at a steady rate, also while some hang.</summary>
internal sealed class Traffic(IServiceProvider services)
{
    private const int CallsPerNewGrain = 5;

    /// <summary>Chance leaves out one of three silos less than once in a billion times.</summary>
    private const int Placements = 60;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    private readonly ConcurrentDictionary<int, int> _confirmed = new();
    private readonly ConcurrentQueue<string> _setbacks = new();
    private readonly ConcurrentQueue<string> _failures = new();
    private Task _calling = Task.CompletedTask;
    private volatile bool _isStopping;
    private int _increments;

    private static IEnumerable<int> Keys => Enumerable.Range(0, ShopProtocol.Counters);

    private IGrainFactory Grains => services.GetRequiredService<IGrainFactory>();

    public string Start()
    {
        _calling = Task.Run(CallSteadilyAsync);
        return ShopProtocol.Done;
    }

    /// <summary>Ends the steady calls for good. The report covers the whole life of this process.</summary>
    public async Task<string> StopAsync()
    {
        _isStopping = true;
        await _calling;
        return JsonSerializer.Serialize(new CallReport(_increments, [.. _setbacks], [.. _failures]));
    }

    public async Task<string> IncrementAllAsync()
    {
        await Parallel.ForEachAsync(Keys, async (key, _) => await IncrementAsync(key));
        return ShopProtocol.Done;
    }

    public async Task<string> PlaceAsync(string tag)
    {
        var silos = await Task.WhenAll(Enumerable.Range(0, Placements).Select(_ => VisitAsync(tag)));
        return string.Join(' ', silos.Distinct().Order(StringComparer.Ordinal));
    }

    private Task<string> VisitAsync(string tag) => Grains.GetGrain<IVisit>($"{tag}/{Guid.NewGuid()}").LocateAsync();

    private async Task CallSteadilyAsync()
    {
        List<Task> calls = [];
        while (!_isStopping)
        {
            var call = calls.Count % CallsPerNewGrain == 0 ? VisitAsync(ShopProtocol.Tag) : IncrementAsync(Random.Shared.Next(ShopProtocol.Counters));
            calls.Add(ObserveAsync(call));
            await Task.Delay(Interval);
        }

        await Task.WhenAll(calls);
    }

    private async Task ObserveAsync(Task call)
    {
        try
        {
            await call;
        }
        catch (Exception error)
        {
            var failure = $"{error.GetType().Name}: {error.Message}";
            _failures.Enqueue(failure);
            Console.WriteLine($"A call has failed with {failure}");
        }
    }

    private async Task IncrementAsync(int key)
    {
        var before = _confirmed.GetValueOrDefault(key);
        var count = await Grains.GetGrain<ICounter>(key).IncrementAsync();
        Interlocked.Increment(ref _increments);
        _confirmed.AddOrUpdate(key, static (_, latest) => latest, static (_, known, latest) => Math.Max(known, latest), count);
        if (count <= before)
        {
            _setbacks.Enqueue($"The counter {key} has answered {count} after {before}.");
        }
    }
}
