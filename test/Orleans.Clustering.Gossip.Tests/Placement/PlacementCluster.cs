using Gossip;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Runtime.Placement;
using Orleans.Storage;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Silos beside another provider, with real sockets. Unlike a <c>TestCluster</c>, they place grains by each other's manifests.</summary>
internal sealed class PlacementCluster : IAsyncDisposable
{
    private int _lastKey;

    public DatabaseCluster Hosts { get; } = new(Database.Redis);

    public List<IHost> Silos { get; } = [];

    public ReadCounter Storage { get; } = new();

    public LifeLog Life { get; } = new();

    public IHost this[int index] => Silos[index];

    public async Task StartAsync(int count, Action<ISiloBuilder>? configure = null)
    {
        for (var i = 0; i < count; i++)
        {
            await AddAsync(silo =>
            {
                silo.AddGossip(static options => options.AllowLeaveRequests = true)
                    .AddGossipPlacement(static options => options.ConfirmationTimeout = TimeSpan.FromSeconds(12));
                configure?.Invoke(silo);
            });
        }

        await UntilAcquaintedAsync();
    }

    public async Task<IHost> AddAsync(Action<ISiloBuilder> configure)
    {
        var host = await Hosts.AddSiloAsync(silo =>
        {
            silo.Services.AddSingleton<IGrainStorage>(Storage).AddSingleton(Life);
            configure(silo);
        });
        Silos.Add(host);
        await Awaiting.UntilAsync(() => Silos.All(silo => Silos.All(other => silo.Get<IClusterManifestProvider>().Current.Silos.ContainsKey(other.Address()))));
        return host;
    }

    public Task UntilAcquaintedAsync() => Awaiting.UntilAsync(() => Silos.All(silo =>
        silo.Get<GossipNode>().View.WithMetadata("orleans.silo").Count(static member => !member.Metadata.ContainsKey(IMessageHost.PausedKey)) == Silos.Count));

    public async Task TagAsync(int silo, string tag)
    {
        await this[silo].Get<GossipNode>().AddTagAsync(tag, TestContext.Current.CancellationToken);
        await Awaiting.UntilAsync(() => Silos.All(other => other.Get<GossipSilos>().TagsOf(this[silo].Address()).Contains(tag)));
    }

    public List<ITallyGrain> New<T>(int count, int caller = 0, string prefix = "") => New(typeof(T), count, caller, prefix);

    public List<ITallyGrain> New(Type grainClass, int count, int caller = 0, string prefix = "") =>
    [
        .. Enumerable.Range(0, count)
            .Select(_ => this[caller].Get<IGrainFactory>().GetGrain<ITallyGrain>($"{prefix}{Interlocked.Increment(ref _lastKey)}", grainClass.FullName)),
    ];

    public Task<List<ITallyGrain>> FillAsync<T>(int silo, int count, string prefix = "") => FillAsync(typeof(T), silo, count, prefix);

    /// <summary>Activates grains on one silo, each with the count 1.</summary>
    public async Task<List<ITallyGrain>> FillAsync(Type grainClass, int silo, int count, string prefix = "")
    {
        RequestContext.Set(IPlacementDirector.PlacementHintKey, this[silo].Address());
        var grains = New(grainClass, count, prefix: prefix);
        Assert.Equal([silo], await FindAsync(grains));
        return grains;
    }

    /// <summary>Calls each grain, and returns the numbers of their silos.</summary>
    public async Task<List<int>> FindAsync(IEnumerable<ITallyGrain> grains, int? expectedCount = null)
    {
        var replies = await Task.WhenAll(grains.Select(static grain => grain.AddAsync()));
        Assert.All(replies, reply => Assert.Equal(expectedCount ?? reply.Count, reply.Count));
        return [.. replies.Select(reply => Silos.FindIndex(silo => silo.Address().Equals(reply.Silo))).Distinct().Order()];
    }

    public Task CordonAsync(int silo) => this[0].Get<GossipSilos>().CordonAsync(this[silo].Address(), TestContext.Current.CancellationToken);

    public Task<MigrationReport> DrainAsync(int silo) =>
        this[0].Get<GossipSilos>().DrainAsync(this[silo].Address(), null, TestContext.Current.CancellationToken);

    public string StateOf(int silo) => this[silo].Get<GossipNode>().View.Local.Metadata.ConvertOr("orleans.cordon", "");

    public int CountOn(int silo) => this[silo].Get<LocalGrains>().All.Count(static grain => grain.Instance is Tally);

    public async Task StopAsync(int silo)
    {
        var host = this[silo];
        Silos.Remove(host);
        await Hosts.StopAsync(host);
    }

    public ValueTask DisposeAsync() => Hosts.DisposeAsync();
}
