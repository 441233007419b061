using System.Security.Cryptography;
using Orleans.Bench.Peers;
using Orleans.Bench.Silos;

namespace Orleans.Bench.Placement;

/// <summary>The silo processes of one cluster on loopback, with its table in Redis.</summary>
internal sealed class RedisCluster(RedisServer table) : IAsyncDisposable
{
    private const int KeyBytes = 32;
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(50);

    private readonly string _key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(KeyBytes));

    /// <summary>The running silos, from the oldest to the newest.</summary>
    public List<SiloProcess> Silos { get; } = [];

    /// <summary>Starts more silos, and waits until each silo sees all as active.</summary>
    public async Task StartAsync(IEnumerable<SiloSettings> added, CancellationToken cancellationToken)
    {
        Silos.AddRange(added.Select(settings => SiloProcess.Start(settings with { Key = _key, Redis = table.Address })));
        foreach (var silo in Silos)
        {
            while (await silo.AskAsync<int>(Verb.Count, cancellationToken) < Silos.Count)
            {
                await Task.Delay(LookAgain, cancellationToken);
            }
        }
    }

    /// <summary>Stops the oldest silo gracefully, and waits for the end of its process.</summary>
    public async Task StopOldestAsync()
    {
        var oldest = Silos[0];
        Silos.RemoveAt(0);
        await oldest.DisposeAsync();
    }

    /// <summary>Gives all silos a command, and adds up their answers.</summary>
    public async Task<double> SumAsync(string verb, CancellationToken cancellationToken)
    {
        var answers = await Task.WhenAll(Silos.Select(silo => silo.AskAsync<double>(verb, cancellationToken)));
        return answers.Sum();
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Silos.Select(static silo => silo.KillAsync()));
        await Task.WhenAll(Silos.Select(static silo => silo.DisposeAsync().AsTask()));
    }
}
