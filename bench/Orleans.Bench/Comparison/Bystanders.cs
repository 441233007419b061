using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Bench.Silos;
using Orleans.Concurrency;

namespace Orleans.Bench.Comparison;

/// <summary>
/// Makes the calls that do not need one silo: from a client to grains on other silos, to stateless workers and to new grains, and from this silo to new grains.
/// It leaves out each grain whose part of Orleans' directory is on that silo.
/// </summary>
internal sealed class Bystanders(IGrainFactory ofSilo, IClusterMembershipService membership, SiloSettings settings) : IDisposable
{
    private const int KnownGrains = 200;
    private const int Turns = 750;
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(100);

    private readonly IHost _client = ClientHost.Build(settings);
    private readonly List<IPlaceGrain> _known = [];
    private List<SiloAddress> _ring = [];
    private string _victim = "";

    private IGrainFactory OfClient => _client.Services.GetRequiredService<IGrainFactory>();

    /// <summary>Connects the client, and returns the number of active grains on other silos than the victim.</summary>
    public async Task<int> PrepareAsync(string victim)
    {
        _victim = victim;
        _ring = [.. membership.CurrentSnapshot.Members.Keys.OrderBy(static silo => silo.GetConsistentHashCode())];
        await _client.StartAsync();
        foreach (var grain in Enumerable.Range(0, KnownGrains).Select(key => OfClient.GetGrain<IPlaceGrain>(key)).Where(IsListedElsewhere))
        {
            if (await grain.WhereAsync() != victim)
            {
                _known.Add(grain);
            }
        }

        return _known.Count;
    }

    /// <summary>Makes ten calls of each kind a second for 75 s, and returns those that failed.</summary>
    public async Task<List<FailedCall>> CallAsync()
    {
        List<(FailedCall IfFailed, Task Task)> calls = [];
        var workers = Enumerable.Range(0, KnownGrains).Select(key => OfClient.GetGrain<IWorkerGrain>(key)).Where(IsListedElsewhere).ToList();
        using var timer = new PeriodicTimer(Period);
        for (var turn = 0; turn < Turns && await timer.WaitForNextTickAsync(); turn++)
        {
            var second = (turn * Period).TotalSeconds;
            calls.Add((new("active grain", second), _known[turn % _known.Count].WhereAsync()));
            calls.Add((new("worker", second), workers[turn % workers.Count].WorkAsync()));
            calls.Add((new("new grain", second), ChooseNew(OfClient).WhereAsync()));
            calls.Add((new("new grain of a silo", second), ChooseNew(ofSilo).WhereAsync()));
        }

        await Task.WhenAll(calls.Select(static call => call.Task)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return [.. calls.Where(static call => !call.Task.IsCompletedSuccessfully).Select(static call => call.IfFailed)];
    }

    public void Dispose() => _client.Dispose();

    private IPlaceGrain ChooseNew(IGrainFactory grains) =>
        Enumerable.InfiniteSequence(Random.Shared.NextInt64(KnownGrains, uint.MaxValue * 1000L), 1L).Select(key => grains.GetGrain<IPlaceGrain>(key))
            .First(IsListedElsewhere);

    /// <summary>Each silo lists the grains from its own hash up to that of the next silo. Orleans looks a new stateless worker up there too.</summary>
    private bool IsListedElsewhere(IAddressable grain)
    {
        var hash = (int)grain.GetGrainId().GetUniformHashCode();
        var owner = _ring.FindLast(silo => silo.GetConsistentHashCode() <= hash) ?? _ring[^1];
        return owner.ToParsableString() != _victim;
    }
}

/// <summary>The kind of a failed call, and the second at which it began.</summary>
internal sealed record FailedCall(string Kind, double Second);

/// <summary>A grain that runs on the silo of the caller's gateway.</summary>
public interface IWorkerGrain : IGrainWithIntegerKey
{
    /// <summary>Does nothing.</summary>
    Task WorkAsync();
}

/// <inheritdoc cref="IWorkerGrain"/>
[StatelessWorker]
public sealed class WorkerGrain : Grain, IWorkerGrain
{
    /// <inheritdoc/>
    public Task WorkAsync() => Task.CompletedTask;
}
