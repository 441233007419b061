using Gossip;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tests how options from all sources combine, and which ones are refused.</summary>
public sealed class GossipClusteringOptionsTests
{
    [Fact]
    public void Cluster_names_come_from_the_Orleans_ClusterOptions()
    {
        var options = Options(silo => silo.UseGossipClustering());
        Assert.Equal(("orders", "shop"), (options.ClusterName, options.ServiceId));
        Assert.True(options.Table!.Votes);
    }

    [Fact]
    public void Silo_options_override_host_options_and_configuration()
    {
        var options = Options(
            silo =>
            {
                silo.Services.AddGossip(host =>
                {
                    host.Tags.Add("host");
                    host.MaxMembers = 30;
                    host.StopTimeout = TimeSpan.FromSeconds(3);
                });
                silo.UseGossipClustering(own => own.StopTimeout = TimeSpan.FromSeconds(4));
            },
            ("Gossip:MaxMembers", "20"), ("Gossip:MaxDatagramSize", "1000"));

        Assert.Equal(["host"], options.Tags);
        Assert.Equal((30, 1000, TimeSpan.FromSeconds(4)), (options.MaxMembers, options.MaxDatagramSize, options.StopTimeout));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Host_PostConfigure_applies_to_the_silo_in_any_order(bool hostFirst)
    {
        void SetUpHost(IServiceCollection services)
        {
            services.AddGossip();
            services.Configure<GossipOptions>(static host => (host.MaxMembers, host.MaxDatagramSize) = (30, 1000));
            services.PostConfigure<GossipOptions>(static host => host.StopTimeout = TimeSpan.FromSeconds(3));
        }

        var options = Options(silo =>
        {
            if (hostFirst)
            {
                SetUpHost(silo.Services);
            }

            silo.UseGossipClustering(own => (own.MaxDatagramSize, own.StopTimeout) = (1200, TimeSpan.FromSeconds(4)));
            if (!hostFirst)
            {
                SetUpHost(silo.Services);
            }
        });

        Assert.Equal((30, 1200, TimeSpan.FromSeconds(3)), (options.MaxMembers, options.MaxDatagramSize, options.StopTimeout));
    }

    [Fact]
    public void Host_options_validation_applies_to_the_silo()
    {
        var error = Assert.Throws<OrleansConfigurationException>(() => Validate(static silo =>
        {
            silo.Services.AddOptions<GossipOptions>().Validate(static options => options.Tags.Contains("rack"), "Name the rack.");
            silo.UseGossipClustering();
        }));
        Assert.Contains("Name the rack.", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Heartbeats_are_frequent_unless_the_user_sets_their_period()
    {
        Assert.Equal(TimeSpan.FromSeconds(10), Period(static silo => silo.UseGossipClustering()));
        Assert.Equal(TimeSpan.FromMinutes(1), Period(static silo =>
        {
            silo.Services.Configure<ClusterMembershipOptions>(static options => options.IAmAliveTablePublishTimeout = TimeSpan.FromMinutes(1));
            silo.UseGossipClustering();
        }));

        static TimeSpan Period(Action<ISiloBuilder> configure)
        {
            using var provider = Silo(configure).BuildServiceProvider();
            return provider.GetRequiredService<IOptions<ClusterMembershipOptions>>().Value.IAmAliveTablePublishTimeout;
        }
    }

    [Fact]
    public async Task Repeated_registration_creates_one_node()
    {
        var services = Silo(silo =>
        {
            silo.Services.AddGossip();
            silo.UseGossipClustering();
            silo.UseGossipClustering();
            silo.Services.AddGossip();
        });
        await using var provider = services.BuildServiceProvider();
        Assert.Single(services, static service => service.ServiceType == typeof(GossipNode));
        Assert.Single(services, static service => service.ServiceType == typeof(IMembershipTable));
        Assert.Same(provider.GetRequiredService<GossipNode>().Messages, provider.GetRequiredService<GossipMessaging>());

        foreach (var hosted in provider.GetServices<IHostedService>())
        {
            await hosted.StartAsync(TestContext.Current.CancellationToken);
            await hosted.StopAsync(TestContext.Current.CancellationToken);
        }

        Assert.Equal(GossipNodeState.Created, provider.GetRequiredService<GossipNode>().State); // the silo's lifecycle starts it, not the host
    }

    [Theory]
    [InlineData("BindAddress: ", "BindAddress", "nowhere:99999")]
    [InlineData("Seeds", "Seeds:0", "::bad::")]
    [InlineData("Founding = Single", "BindAddress", "0.0.0.0:11511")]
    [InlineData("EncryptionKeys", "EncryptionKeys:0", "secret")]
    [InlineData("port of Orleans' SiloPort", "BindAddress", "0.0.0.0:11111")]
    [InlineData("InitializationTimeout is 00:10:00", "InitializationTimeout", "00:10:00")]
    [InlineData("DeathVotes is 00:00:00", "DeathVotes", "0s")]
    [InlineData("choose at most 00:00:03", "StopWithoutMajorityAfter", "00:00:04")]
    [InlineData("choose at least 00:00:01", "StopWithoutMajorityAfter", "00:00:00.5")]
    [InlineData("the silo's ClusterId is 'orders'", "ClusterName", "other")]
    [InlineData("the silo's ServiceId is 'shop'", "ServiceId", "other")]
    public void Invalid_clustering_option_is_refused_with_the_cause(string says, string key, string value)
    {
        var error = Assert.Throws<OrleansConfigurationException>(() => Validate(silo => silo.UseGossipClustering(options => options.Configure<IConfiguration>(
            (target, configuration) => configuration.GetSection("Orleans:Clustering").Bind(target))), ($"Orleans:Clustering:{key}", value)));
        Assert.Contains(says, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Tags_that_leave_no_place_for_the_address_of_the_silo_are_refused_with_the_limit()
    {
        var error = Assert.Throws<OrleansConfigurationException>(() => Validate(static silo => silo.UseGossipClustering(static options =>
        {
            for (var i = 0; i < 1024; i++)
            {
                options.Tags.Add($"tag-{i}");
            }
        })));
        Assert.Contains("number of tags and metadata keys", error.Message, StringComparison.Ordinal);
        Assert.Contains("1024", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Default_options_are_valid() => Validate(silo => silo.UseGossipClustering());

    private static ServiceCollection Silo(Action<ISiloBuilder> configure, params (string Key, string Value)[] settings)
    {
        var configuration =
            new ConfigurationBuilder().AddInMemoryCollection(settings.ToDictionary(static item => item.Key, static item => (string?)item.Value)).Build();
        var services = new ServiceCollection();
        services.AddSingleton<IConfiguration>(configuration).AddLogging();
        services.Configure<ClusterOptions>(static options => (options.ClusterId, options.ServiceId) = ("orders", "shop"));
        configure(new Builder(services, configuration));
        return services;
    }

    private static GossipClusteringOptions Options(Action<ISiloBuilder> configure, params (string Key, string Value)[] settings)
    {
        using var provider = Silo(configure, settings).BuildServiceProvider();
        var options = provider.GetRequiredService<IOptions<GossipClusteringOptions>>().Value;
        Assert.Same(options, provider.GetRequiredService<IOptions<GossipOptions>>().Value);
        return options;
    }

    private static void Validate(Action<ISiloBuilder> configure, params (string Key, string Value)[] settings)
    {
        using var provider = Silo(configure, settings).BuildServiceProvider();
        foreach (var validator in provider.GetServices<IConfigurationValidator>().Where(static one => one is ClusteringOptionsValidator))
        {
            validator.ValidateConfiguration();
        }
    }

    private sealed record Builder(IServiceCollection Services, IConfiguration Configuration) : ISiloBuilder;
}
