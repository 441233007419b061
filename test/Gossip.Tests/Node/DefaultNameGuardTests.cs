using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>Programs without settings, which find each other at the default ports of a network in memory.</summary>
[Virtual]
public sealed class DefaultNameGuardTests : IAsyncDisposable
{
    private readonly List<IHost> _hosts = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        foreach (var host in _hosts)
        {
            await ((IAsyncDisposable)host).DisposeAsync();
        }
    }

    [Theory]
    [InlineData("cache")]
    [InlineData("keys")]
    public async Task Another_program_with_the_part_fails_its_start_and_names_both_choices(string part)
    {
        var shop = await StartAsync("Shop", part);
        await StartAsync("Shop", part);

        var error = await Assert.ThrowsAsync<GossipOptionsException>(() => StartAsync("Wiki", part));

        Assert.Matches($"'Wiki' would share its {part} with 'Shop'.*Gossip:ClusterName.*Gossip:ApplicationName", error.Message);
        Assert.False(IsStopping(shop));
    }

    [Theory]
    [InlineData("other part")]
    [InlineData("application name")]
    [InlineData("cluster name")]
    [InlineData("seeds of one")]
    [InlineData("key")]
    public async Task Programs_that_were_put_together_start_in_any_order(string reason)
    {
        var key = GossipKeys.Generate();
        var shop = await StartAsync("Shop", "cache", Configure);
        var wiki = await StartAsync("Wiki", reason == "other part" ? "keys" : "cache", options =>
        {
            Configure(options);
            if (reason == "seeds of one")
            {
                options.Seeds.Add(LocalCluster.Address(NodeOf(shop)));
            }
        });
        var second = await StartAsync("Shop", "cache", Configure);

        await LocalCluster.FormedAsync(NodeOf(shop), NodeOf(wiki), NodeOf(second));
        Assert.DoesNotContain(_hosts, IsStopping);

        void Configure(GossipOptions options)
        {
            options.ApplicationName = reason == "application name" ? "shop" : null;
            options.ClusterName = reason == "cluster name" ? "shop" : options.ClusterName;
            if (reason == "key")
            {
                options.EncryptionKeys.Add(key);
            }
        }
    }

    [Fact]
    public async Task Younger_of_two_programs_that_meet_after_their_start_stops()
    {
        var shop = await StartAsync("Shop", "cache", static options => options.BindAddress = LocalCluster.NewAddress());
        var wiki = await StartAsync("Wiki", "cache");

        await NodeOf(shop).JoinAsync([LocalCluster.Address(NodeOf(wiki))], Token);

        await Awaiting.UntilAsync(() => IsStopping(wiki));
        Assert.False(IsStopping(shop));
    }

    private static GossipNode NodeOf(IHost host) => host.Services.GetRequiredService<GossipNode>();

    private static bool IsStopping(IHost host) => host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested;

    private async Task<IHost> StartAsync(string program, string part, Action<GossipOptions>? configure = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { ApplicationName = program });
        builder.Services.AddGossipApplication(part, needsMember: true).Configure<GossipOptions>(options =>
        {
            LocalCluster.SetDefaults(options);
            options.BindAddress = null;
            configure?.Invoke(options);
        });
        var host = builder.Build();
        _hosts.Add(host);
        await host.StartAsync(Token);
        return host;
    }
}
