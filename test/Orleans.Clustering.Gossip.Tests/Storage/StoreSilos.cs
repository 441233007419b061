using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Three silos that keep reminders, grain state and leases. Tests write at one and read at another.</summary>
public sealed class StoreSilos : IAsyncLifetime
{
    public const string Storage = "PubSubStore";

    private SiloCluster? _cluster;

    public static void AddTo(ISiloBuilder silo) =>
        silo.UseGossipReminders().AcceptLoss().AddGossipGrainStorage(Storage).UseGossipLeases();

    public async ValueTask InitializeAsync() => _cluster = await SiloCluster.StartAsync(3, AddTo);

    public ValueTask DisposeAsync() => _cluster?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>A service of a silo.</summary>
    /// <param name="silo">The silo, from 0 to 2.</param>
    /// <param name="key">The name of the service, if it has one.</param>
    public T Service<T>(int silo, string? key = null)
        where T : notnull
    {
        var services = _cluster!.Test.GetSiloServiceProvider(_cluster.Test.Silos[silo].SiloAddress);
        return key is null ? services.GetRequiredService<T>() : services.GetRequiredKeyedService<T>(key);
    }
}
