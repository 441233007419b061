using Gossip;
using Gossip.Testing;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Placement;
using Orleans.Runtime.Placement;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Three silos on Redis. Only gossip loses the last one, so that a grain or a call that still goes there shows.</summary>
[Real]
public sealed class SuspectTests : IAsyncDisposable
{
    private const int Silent = 2;

    private readonly PlacementCluster _cluster = new();
    private readonly InMemoryNetwork _network = new();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Silent_silo_gets_new_grains_only_as_the_last_choice_or_by_the_user()
    {
        await StartAsync();
        await _cluster.TagAsync(Silent, "gpu");

        await CutAsync();

        await _cluster[0].UntilHealthAsync(HealthStatus.Degraded, $"The silo {_cluster[Silent].Address().ToParsableString()}", "DeathVotes");
        foreach (var type in new[] { typeof(PlainTally), typeof(DefaultTally), typeof(LocalTally), typeof(HashedTally), typeof(CountedTally) })
        {
            Assert.DoesNotContain(Silent, await _cluster.FindAsync(_cluster.New(type, 60)));
        }

        Assert.Equal([Silent], await _cluster.FindAsync(_cluster.New<GpuTally>(5)));
        Assert.Contains(Silent, await _cluster.FindAsync(_cluster.New<DirectedTally>(60)));
        await _cluster.FillAsync<PlainTally>(Silent, 5);

        // It suspects both others.
        Assert.Equal([0, 1, 2], await _cluster.FindAsync(_cluster.New<PlainTally>(100, caller: Silent)));

        await _cluster[0].Get<GossipSilos>().CordonAsync(_cluster[1].Address(), TestContext.Current.CancellationToken);
        Assert.Equal([0], await _cluster.FindAsync(_cluster.New<PlainTally>(60)));
        await _cluster.CordonAsync(0);
        Assert.Equal([0, 1], await _cluster.FindAsync(_cluster.New<PlainTally>(60)));

        _network.HealAll();
        await Awaiting.UntilAsync(async () => await _cluster.FindAsync(_cluster.New<PlainTally>(5)) is [Silent]);
    }

    [Fact]
    public async Task Client_avoids_the_gateway_of_a_silent_silo_and_gives_it_its_grains_back()
    {
        await StartAsync();
        var client = await _cluster.Hosts.AddClientAsync(client => client
            .AddGossip(options => options.Network = _network)
            .Configure<GatewayOptions>(static options => options.GatewayListRefreshPeriod = TimeSpan.FromMinutes(10)));
        await Awaiting.UntilAsync(() => client.Get<GossipNode>().Messages.HostLink.Silos.Count == 3);
        Assert.Equal([0, 1, 2], await FindGatewaysAsync<WorkerTally>());
        Assert.Equal([0, 1, 2], await FindGatewaysAsync<LocalTally>());

        await CutAsync(client);

        await Awaiting.UntilAsync(async () => await FindGatewaysAsync<WorkerTally>() is [0, 1]);
        await DeactivateAsync();
        Assert.Equal([0, 1], await FindGatewaysAsync<LocalTally>());

        _network.HealAll();
        await Awaiting.UntilAsync(async () => await FindGatewaysAsync<WorkerTally>() is [0, 1, 2]);
        await DeactivateAsync();
        Assert.Equal([0, 1, 2], await FindGatewaysAsync<LocalTally>());

        // A new activation of these classes is on the silo of its gateway.
        Task<List<int>> FindGatewaysAsync<T>() => _cluster.FindAsync(GetGrains<T>());

        async Task DeactivateAsync()
        {
            // The directory sends calls to a grain's silo until its deactivation has ended.
            var active = _cluster.Silos.SelectMany(static silo => silo.Get<LocalGrains>().All).Where(static grain => grain.Instance is LocalTally);
            List<Task> ends = [.. active.Select(static grain => grain.Context.Deactivated)];
            await Task.WhenAll(GetGrains<LocalTally>().Select(static grain => grain.DeactivateAsync()));
            await Task.WhenAll(ends);
            _cluster.Silos.ForEach(silo => _cluster.Silos.ForEach(other => silo.Get<AddressCaches>().Forget(other.Address())));
        }

        IEnumerable<ITallyGrain> GetGrains<T>() =>
            Enumerable.Range(0, 30).Select(key => client.Get<IGrainFactory>().GetGrain<ITallyGrain>($"{key}", typeof(T).FullName));
    }

    [Theory]
    [InlineData(null, 4)]
    [InlineData(60, 60)]
    public async Task Client_refreshes_its_grain_types_often_unless_the_user_has_chosen(int? chosen, int seconds)
    {
        await _cluster.AddAsync(static silo => silo.AddGossip());
        var client = await _cluster.Hosts.AddClientAsync(client => client
            .Configure<TypeManagementOptions>(
                options => options.TypeMapRefreshInterval = chosen is { } value ? TimeSpan.FromSeconds(value) : options.TypeMapRefreshInterval)
            .AddGossip());

        Assert.Equal(seconds, client.Get<Microsoft.Extensions.Options.IOptions<TypeManagementOptions>>().Value.TypeMapRefreshInterval.TotalSeconds);
    }

    [Fact]
    public async Task Client_learns_the_grain_types_of_a_later_silo()
    {
        await _cluster.AddAsync(static silo =>
            silo.AddGossip().Services.PostConfigure<GrainTypeOptions>(static options => options.Classes.Remove(typeof(PlainTally))));
        var client = await _cluster.Hosts.AddClientAsync(static client => client.AddGossip());

        var later = await _cluster.AddAsync(static silo => silo.AddGossip());

        await Awaiting.UntilAsync(
            () => Task.FromResult(client.Get<IClusterManifestProvider>().Current.Silos.ContainsKey(later.Address())), TimeSpan.FromSeconds(30));
        Assert.Equal([1], await _cluster.FindAsync([client.Get<IGrainFactory>().GetGrain<ITallyGrain>("a", typeof(PlainTally).FullName)]));
    }

    private Task StartAsync() => _cluster.StartAsync(3, silo => silo
        .AddPlacementDirector<UsersPlacement, UsersDirector>()
        .AddGossip(options => (options.Network, options.DeathVotes) = (_network, DeathVotes.None)));

    private async Task CutAsync(params IHost[] clients)
    {
        IHost[] others = [_cluster[0], _cluster[1]];
        foreach (var other in others.Concat(clients))
        {
            _network.Cut(other.Get<GossipNode>().Context.Transport.LocalEndpoint, _cluster[Silent].Get<GossipNode>().Context.Transport.LocalEndpoint);
        }

        await Awaiting.UntilAsync(() => others.All(static silo => silo.Get<GossipNode>().View.InState(MemberState.Dead).Count() == 1));
        await Awaiting.UntilAsync(() => _cluster[Silent].Get<GossipNode>().View.InState(MemberState.Dead).Count() == 2);
    }
}

[HashBasedPlacement]
public sealed class HashedTally : Tally;

[ActivationCountBasedPlacement]
public sealed class CountedTally : Tally;

[UsersPlacement]
public sealed class DirectedTally : Tally;

[GenerateSerializer]
public sealed class UsersPlacement : PlacementStrategy;

[AttributeUsage(AttributeTargets.Class)]
public sealed class UsersPlacementAttribute() : PlacementAttribute(new UsersPlacement());

internal sealed class UsersDirector : IPlacementDirector
{
    public Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context) =>
        Task.FromResult(context.GetCompatibleSilos(target).Shuffle().First());
}
