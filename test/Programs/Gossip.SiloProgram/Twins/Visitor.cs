using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Concurrency;
using Orleans.Placement;

namespace Gossip.SiloProgram.Twins;

/// <summary>A grain that names its silo.</summary>
public interface IHostGrain : IGrainWithGuidKey
{
    Task<string> GetSiloAsync();
}

internal abstract class HostGrain : Grain, IHostGrain
{
    public Task<string> GetSiloAsync() => Task.FromResult(GrainContext.Address.SiloAddress!.ToString());
}

[RandomPlacement]
internal sealed class PlacedGrain : HostGrain;

[StatelessWorker]
internal sealed class GatewayGrain : HostGrain;

/// <summary>Records where new work goes: a silo's new grains, and a client's calls through its gateways.</summary>
internal sealed class Visitor(IServiceProvider services)
{
    private readonly IGrainFactory _grains = services.GetRequiredService<IGrainFactory>();
    private readonly ConcurrentQueue<Visit> _visits = new();

    public IEnumerable<Visit> VisitsOf(int round) => _visits.Where(visit => visit.Round == round);

    public Task VisitAsync(int round) => Task.WhenAll(ChooseGrains(round).Select(grain => VisitAsync(grain, round)));

    /// <summary>A client binds each new key to its next gateway, and keeps it there. So it needs as many keys as there can be gateways.</summary>
    private IEnumerable<IHostGrain> ChooseGrains(int round) => services.GetService<ILocalSiloDetails>() is { } silo
        ? [ChooseNewGrain(silo.SiloAddress)]
        : Enumerable.Range(0, Protocol.MostSilos).Select(number => Get<GatewayGrain>(new Guid(round, (short)number, 0, new byte[8])));

    private async Task VisitAsync(IHostGrain grain, int round)
    {
        var began = Protocol.Now;
        var call = grain.GetSiloAsync();
        await ((Task)call).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _visits.Enqueue(new Visit(round, began, call.IsCompletedSuccessfully ? await call : null));
    }

    private IHostGrain Get<T>(Guid key) => _grains.GetGrain<IHostGrain>(key, typeof(T).FullName);

    /// <summary>Prefers a grain in this silo's own part of the directory. Another grain's placement would wait for the silo that has its part.</summary>
    private IHostGrain ChooseNewGrain(SiloAddress self)
    {
        const int Attempts = 1000;
        var start = self.GetConsistentHashCode();
        var silos = services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot.Members.Values;
        var length = silos.Where(silo => silo.Status == SiloStatus.Active && !silo.SiloAddress.Equals(self))
            .Select(silo => DistanceTo(silo.SiloAddress.GetConsistentHashCode()))
            .Append(uint.MaxValue)
            .Min();
        var candidates = Enumerable.Range(0, Attempts).Select(_ => Get<PlacedGrain>(Guid.NewGuid()));
        return candidates.FirstOrDefault(grain => DistanceTo((int)grain.GetGrainId().GetUniformHashCode()) < length) ?? Get<GatewayGrain>(Guid.Empty);

        uint DistanceTo(int hash) => unchecked((uint)(hash - start));
    }
}
