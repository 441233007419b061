using Xunit;

namespace Gossip.Twins.Tests.Procedures;

/// <summary>Three silos, of which the first two have the tag. As a web server would, each calls grains from its readiness until its stop.</summary>
internal sealed class CallingCluster(ShopSite site, ShopServer[] silos)
{
    private readonly List<CallReport> _reports = [];

    public ShopServer[] Silos => silos;

    public static async Task<CallingCluster> StartAsync(ShopSite site, Release release)
    {
        await site.OpenPortAndDistributeKeyAsync();
        await site.StartRedisAsync();
        var cluster = new CallingCluster(site, await site.AddServersAsync(3));
        await Task.WhenAll(cluster.Silos.Select(silo => silo.StartAsync(cluster.Adapt(release, silo))));
        await cluster.Silos.WaitForHealthAsync();
        await cluster.Silos[0].ExpectAsync(Verb.IncrementCounters, ShopProtocol.Done);
        await cluster.Silos.ExpectAsync(Verb.StartCalls, ShopProtocol.Done);
        return cluster;
    }

    public async Task ReplaceAsync(Range some, Release release)
    {
        foreach (var silo in silos[some])
        {
            _reports.Add(await silo.StopCallsAsync());
            await new[] { silo }.ReplaceAsync(Adapt(release, silo));
            await silo.ExpectAsync(Verb.StartCalls, ShopProtocol.Done);
        }
    }

    /// <summary>Ends the calls, checks the counters, and returns the failures of all calls.</summary>
    public async Task<string[]> FinishAsync()
    {
        await silos.WaitForHealthAsync();
        _reports.AddRange(await Task.WhenAll(silos.Select(static silo => silo.StopCallsAsync())));
        Assert.True(_reports.Sum(static report => report.Increments) > ShopProtocol.Counters, "No steady call has succeeded.");
        await site.ExpectAllWritesAsync(_reports);
        return [.. _reports.SelectMany(static report => report.Failures)];
    }

    private Release Adapt(Release release, ShopServer silo) => silo == silos[^1] ? release : release.Set("Gossip:Tags:0", ShopProtocol.Tag);
}
