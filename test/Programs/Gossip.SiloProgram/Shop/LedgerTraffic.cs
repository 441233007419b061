using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.SiloProgram.Shop;

/// <summary>Calls ledgers for one tenant. It repeats no call.</summary>
internal sealed class LedgerTraffic(IServiceProvider services)
{
    public const string Tenant = "tenant";

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(30);

    private readonly ConcurrentQueue<string> _confirmed = new();
    private Task _calling = Task.CompletedTask;
    private volatile bool _isStopping;

    public async Task<string> CallIdleAsync()
    {
        await Task.WhenAll(LedgerKey.AllOf(LedgerLoad.Idle).Select(TryAddAsync));
        return ShopProtocol.Done;
    }

    public string Start()
    {
        _calling = Task.Run(CallBusyAsync);
        return ShopProtocol.Done;
    }

    public async Task<string> StopAsync()
    {
        _isStopping = true;
        await _calling;
        return JsonSerializer.Serialize(_confirmed);
    }

    private async Task CallBusyAsync()
    {
        var keys = LedgerKey.AllOf(LedgerLoad.Busy).ToArray();
        List<Task> calls = [];
        while (!_isStopping)
        {
            calls.Add(TryAddAsync(keys[Random.Shared.Next(keys.Length)]));
            await Task.Delay(Interval);
        }

        await Task.WhenAll(calls);
    }

    private async Task TryAddAsync(LedgerKey key)
    {
        var grains = services.GetRequiredService<IGrainFactory>();
        var ledger = grains.GetGrain<ILedger>($"{key}", $"{typeof(Ledger).Namespace}.{key.Kind}{nameof(Ledger)}");
        RequestContext.Set(Tenant, "bakery");
        try
        {
            await ledger.AddAsync();
            _confirmed.Enqueue($"{key}");
        }
        catch (Exception error)
        {
            Console.WriteLine($"A call to {key} has failed with {error.GetType().Name}: {error.Message}");
        }
    }
}
