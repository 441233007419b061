using Microsoft.Extensions.DependencyInjection;
using Orleans.Clustering.Gossip;

namespace Gossip.SiloProgram.Shop;

/// <summary>Cordons and drains silos, which it knows by the addresses of their machines.</summary>
internal sealed class Cordons(IServiceProvider services) : IProgress<MigrationReport>
{
    private readonly GossipSilos _silos = services.GetRequiredService<GossipSilos>();

    private IEnumerable<SiloAddress> Active => services.GetRequiredService<ISiloStatusOracle>().GetApproximateSiloStatuses(onlyActive: true).Keys;

    public string List() => string.Join(' ', Active.Where(_silos.IsCordoned).Select(AddressOf).Order(StringComparer.Ordinal));

    public async Task<string> CordonAsync(string address)
    {
        await _silos.CordonAsync(Find(address));
        return ShopProtocol.Done;
    }

    public Task<MigrationReport> DrainAsync(string address) => _silos.DrainAsync(Find(address), this);

    public void Report(MigrationReport value)
    {
        if (value is { Moved: >= ShopProtocol.Grains, Waiting: > 0 })
        {
            Console.WriteLine($"{ShopProtocol.Moving} {value}");
        }
    }

    private static string AddressOf(SiloAddress silo) => silo.Endpoint.Address.ToString();

    private SiloAddress Find(string address) => Active.Single(silo => AddressOf(silo) == address);
}
