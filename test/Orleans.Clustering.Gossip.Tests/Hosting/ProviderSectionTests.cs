using Gossip;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Clustering.Gossip.Tests;
using Orleans.Configuration;
using Orleans.LeaseProviders;
using Orleans.Providers;
using Orleans.Storage;
using Xunit;

[assembly: RegisterProvider("Default", ProviderSectionTests.OwnKind, "Silo", typeof(ProviderSectionTests.OwnDefault))]

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tests providers that code chooses, while a section without a <c>ProviderType</c> sets their options.</summary>
[Real]
public sealed class ProviderSectionTests
{
    internal const string OwnKind = "OwnKind";

    private const string KeyPath = "Orleans:Clustering:EncryptionKeys:0";

    private static readonly string Key = GossipKeys.Generate();

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Key_is_read_whether_it_is_added_before_or_after_Orleans(bool isClient, bool isAddedLater)
    {
        var builder = isAddedLater ? Builder() : Builder((KeyPath, Key));
        _ = isClient ? builder.UseOrleansClient(static client => client.UseGossipClustering()) : builder.UseOrleans(static silo => silo.UseGossipClustering());
        builder.Configuration[KeyPath] = Key;
        using var host = builder.Build();

        Assert.Equal([Key], Options<GossipOptions>(host).EncryptionKeys);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Key_is_read_if_Orleans_is_added_to_the_services(bool isClient)
    {
        var builder = Builder((KeyPath, Key));
        _ = isClient
            ? builder.Services.AddOrleansClient(static client => client.UseGossipClustering())
            : builder.Services.AddOrleans(static silo => silo.UseGossipClustering());
        using var host = builder.Build();

        Assert.Equal([Key], Options<GossipOptions>(host).EncryptionKeys);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("Gossip")]
    public void Section_is_read_once_between_the_gossip_section_and_code(string? providerType)
    {
        using var warnings = new Warnings();
        var builder = Builder(
            ("Orleans:Clustering:ProviderType", providerType),
            ("Orleans:Clustering:Typo", "1"),
            ("Orleans:Clustering:NodeId", "section"),
            ("Orleans:Clustering:ApplicationVersion", "section"),
            ("Gossip:NodeId", "gossip"));
        builder.Services.AddSingleton<ILoggerProvider>(warnings).Configure<GossipClusteringOptions>(static options => options.ApplicationVersion = "code");
        builder.UseOrleans().UseOrleans(static silo => silo.UseGossipClustering().UseGossipClustering());
        using var host = builder.Build();

        Assert.Equal(("section", "code"), (Options<GossipOptions>(host).NodeId, Options<GossipOptions>(host).ApplicationVersion));
        Assert.Contains("Typo", Assert.Single(warnings.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public void Sections_set_the_options_of_storage_and_leases()
    {
        var builder = Builder(("ORLEANS:GRAINSTORAGE:CARTS:SERIALIZERKEY", "own"), ("Orleans:Clustering:Leases", "true"));
        builder.Services.AddKeyedSingleton<IGrainStorageSerializer, OrleansGrainStorageSerializer>("own");
        builder.UseOrleans(static silo => silo.UseGossipReminders().AddGossipGrainStorage("carts").AddGossipGrainStorage("others").UseGossipClustering());
        using var host = builder.Build();

        var storages = host.Services.GetRequiredService<IOptionsMonitor<GossipGrainStorageOptions>>();
        var own = host.Services.GetRequiredKeyedService<IGrainStorageSerializer>("own");
        Assert.Same(own, storages.Get("carts").GrainStorageSerializer);
        Assert.NotSame(own, storages.Get("others").GrainStorageSerializer);
        Assert.IsType<GossipLeaseProvider>(host.Services.GetRequiredService<ILeaseProvider>());
    }

    [Fact]
    public void Section_of_another_provider_is_not_read()
    {
        var builder = Builder(("Orleans:Clustering:ProviderType", "Development"), ("Orleans:Clustering:PrimarySiloEndpoint", "127.0.0.1:1"), (KeyPath, Key));
        builder.UseOrleans(static silo => silo.UseGossipClustering());
        using var host = builder.Build();

        Assert.Empty(Options<GossipOptions>(host).EncryptionKeys);
    }

    [Fact]
    public void Silo_with_other_providers_gets_nothing_of_this_package()
    {
        var builder = Builder(("Orleans:Reminders:ProviderType", "Memory"), ("Orleans:GrainStorage:Default:ProviderType", "Memory"));
        builder.UseOrleans(static silo => silo.UseLocalhostClustering());
        using var host = builder.Build();

        Assert.NotEmpty(host.Services.GetServices<IHostedService>()); // validates the configuration
        Assert.DoesNotContain(
            builder.Services, static service => service.ServiceType.Assembly == typeof(ProviderSection).Assembly || service.ServiceType == typeof(GossipNode));
    }

    /// <summary>Orleans refuses such a section too. Ignoring it would hide a forgotten <c>ProviderType</c>.</summary>
    [Theory]
    [InlineData("Orleans:Clustering", "UseGossipClustering()", "silo")]
    [InlineData("Orleans:Clustering", "UseGossipClustering()", "silo of another provider")]
    [InlineData("Orleans:Clustering", "UseGossipClustering()", "client")]
    [InlineData("Orleans:Reminders", "UseGossipReminders()", "gossip silo")]
    [InlineData("Orleans:GrainStorage:carts", "AddGossipGrainStorage(\"carts\")", "gossip silo")]
    public void Section_that_no_provider_reads_is_refused(string section, string call, string program)
    {
        var builder = Builder(($"{section}:ConnectionString", "127.0.0.1:1"));
        _ = program switch
        {
            "client" => builder.UseOrleansClient(),
            "silo" => builder.UseOrleans(),
            "gossip silo" => builder.UseOrleans(static silo => silo.UseGossipClustering().AddGossipGrainStorage("others")),
            _ => builder.UseOrleans(static silo => silo.UseLocalhostClustering()),
        };
        using var host = builder.Build();

        var error = Assert.Throws<OptionsValidationException>(() => host.Services.GetServices<IHostedService>()); // the first step of a start
        Assert.Contains($"Set {section}:ProviderType", error.Message, StringComparison.Ordinal);
        Assert.Contains(call, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Default_provider_of_the_application_gets_its_section()
    {
        var builder = Builder(($"Orleans:{OwnKind}:ClusterId", "own"));
        builder.UseOrleans(static silo => new DefaultProviderBuilder().Configure(silo, null, silo.Configuration.GetSection($"Orleans:{OwnKind}")));
        using var host = builder.Build();

        Assert.Equal("own", Options<ClusterOptions>(host).ClusterId);
    }

    private static HostApplicationBuilder Builder(params (string Key, string? Value)[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Configuration.AddInMemoryCollection(settings.ToDictionary(static item => item.Key, static item => item.Value));
        return builder;
    }

    private static T Options<T>(IHost host)
        where T : class => host.Services.GetRequiredService<IOptions<T>>().Value;

    internal sealed class OwnDefault : IProviderBuilder<ISiloBuilder>
    {
        public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) =>
            builder.Services.Configure<ClusterOptions>(configurationSection);
    }
}
