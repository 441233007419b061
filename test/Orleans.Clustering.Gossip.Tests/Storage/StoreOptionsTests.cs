using Gossip;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.LeaseProviders;
using Orleans.Storage;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>How reminders, grain storage and leases are chosen, and what is refused before the silo starts.</summary>
public sealed class StoreOptionsTests
{
    private const string Provider = "Orleans:Clustering:ProviderType";
    private const string Reminders = "Orleans:Reminders:ProviderType";

    [Fact]
    public void Configuration_alone_chooses_all_of_them()
    {
        using var host = Host(
            (Provider, "Gossip"), (Reminders, "Gossip"), ("Orleans:GrainStorage:PubSubStore:ProviderType", "Gossip"), ("Orleans:Clustering:Leases", "yes"));
        Assert.IsType<GossipReminderTable>(host.Services.GetRequiredService<IReminderTable>());
        Assert.IsType<GossipGrainStorage>(host.Services.GetRequiredKeyedService<IGrainStorage>("PubSubStore"));
        Assert.IsType<GossipLeaseProvider>(host.Services.GetRequiredService<ILeaseProvider>());
    }

    /// <summary>These are the variables that AddOrleans sets with WithClustering, WithReminders, WithGrainStorage and WithStreaming.</summary>
    [Fact]
    public void Variables_of_Aspire_choose_all_of_them()
    {
        using var log = new Warnings();
        using var host = Host(
            silo => silo.Services.AddSingleton<ILoggerProvider>(log),
            ("Orleans:ClusterId", "4rvav75kd82tnshpexz50sugv"),
            ("Orleans:ServiceId", "9qz92ps4x9vc3trzz4tcgmmwr"),
            ("Orleans:Endpoints:AdvertisedIPAddress", "127.0.0.1"), // not from Aspire. Without it, Orleans warns on a machine that has no network
            ("Orleans:Endpoints:SiloPort", "20197"),
            ("Orleans:Endpoints:GatewayPort", "20196"),
            ("Orleans:EnableDistributedTracing", "true"),
            (Provider, "Gossip"),
            ("Orleans:Clustering:ServiceKey", "seeds"),
            (Reminders, "Gossip"),
            ("Orleans:Reminders:ServiceKey", "seeds"),
            ("Orleans:GrainStorage:PubSubStore:ProviderType", "Gossip"),
            ("Orleans:GrainStorage:PubSubStore:ServiceKey", "seeds"),
            ("Orleans:Streaming:events:ProviderType", "Gossip"),
            ("Orleans:Streaming:events:ServiceKey", "seeds"),
            ("ConnectionStrings:seeds", "127.0.0.1:1"));

        Assert.Equal(["127.0.0.1:1"], host.Services.GetRequiredService<IOptions<GossipClusteringOptions>>().Value.Seeds);
        Assert.IsType<GossipReminderTable>(host.Services.GetRequiredService<IReminderTable>());
        Assert.IsType<GossipGrainStorage>(host.Services.GetRequiredKeyedService<IGrainStorage>("PubSubStore"));
        Assert.Equal("events", host.Services.GetRequiredKeyedService<Orleans.Streams.IStreamProvider>("events").Name);
        Assert.Empty(log.Lines);
    }

    [Fact]
    public void Default_storage_is_the_one_for_state_that_names_none()
    {
        using var host = Host(static silo => silo.AddGossipGrainStorageAsDefault(), (Provider, "Gossip"));

        Assert.IsType<GossipGrainStorage>(host.Services.GetRequiredService<IGrainStorage>());
    }

    [Fact]
    public void Only_the_clustering_is_there_when_nothing_else_is_chosen()
    {
        using var host = Host((Provider, "Gossip"), ("Orleans:Clustering:Leases", "no"));
        Assert.Null(host.Services.GetService<IReminderTable>());
        Assert.Null(host.Services.GetService<ILeaseProvider>());
    }

    [Theory]
    [InlineData("Gossip:Table:AcceptLoss", "yes", true)]
    [InlineData("Orleans:Clustering:Table:DataDirectory", "/var/lib/app/table", true)]
    [InlineData("Orleans:Clustering:Table:Votes", "no", true)]
    [InlineData("Gossip:Table:AcceptLoss", "no", false)]
    [InlineData("Orleans:Reminders:AcceptLoss", "yes", false)] // the setting of 0.12
    public void Reminders_need_a_data_directory_or_an_accepted_loss(string key, string value, bool isValid)
    {
        using var host = Host((Provider, "Gossip"), (Reminders, "Gossip"), (key, value));
        var validator = host.Services.GetServices<IConfigurationValidator>().OfType<SiloDirectoryValidator>().Single();
        var error = Record.Exception(validator.ValidateConfiguration);
        Assert.Equal(isValid, error is null);
        Assert.True(
            isValid
            || (error is OrleansConfigurationException
                && error.Message.Contains("DataDirectory", StringComparison.Ordinal)
                && error.Message.Contains("AcceptLoss", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("Orleans:Clustering:Table:Votes", "yes", false)]
    [InlineData("Orleans:Clustering:Table:Votes", "no", true)]
    [InlineData("Orleans:Clustering:Table:DataDirectory", "/var/lib/app/table", true)]
    [InlineData("Orleans:Clustering:Table:AcceptLoss", "yes", true)]
    [InlineData("Orleans:Clustering:AdvertiseAddress", "127.0.0.1", false)]
    public void Grain_storage_needs_a_data_directory(string key, string value, bool isValid)
    {
        using var host = Host(
            static silo => silo.AddGossipGrainStorage("carts"),
            (Provider, "Gossip"),
            ("Orleans:Clustering:BindAddress", "0.0.0.0:11511"),
            ("Orleans:Clustering:Table:InitialNodes", "3"),
            ("Orleans:Clustering:EncryptionKeys:0", GossipKeys.Generate()),
            (key, value));

        var error = Record.Exception(host.Services.GetServices<IConfigurationValidator>().OfType<SiloDirectoryValidator>().Single().ValidateConfiguration);

        Assert.Equal(isValid, error is null);
        Assert.True(isValid || error!.Message.Contains("Gossip:Table:AcceptLoss", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Unknown_key_of_a_grain_storage_is_logged()
    {
        using var log = new Warnings();
        using var host = Host(
            silo => silo.Services.AddSingleton<ILoggerProvider>(log),
            (Provider, "Gossip"),
            ("Orleans:GrainStorage:PubSubStore:ProviderType", "Gossip"),
            ("Orleans:GrainStorage:PubSubStore:Table", "states"));
        await host.Services.GetRequiredService<IAsyncStartupValidator>().ValidateAsync(TestContext.Current.CancellationToken);
        Assert.Contains("Orleans:GrainStorage:PubSubStore:Table is not an option", Assert.Single(log.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public void Serializer_is_chosen_by_code_by_its_key_or_by_the_name_of_the_storage()
    {
        var (byCode, byKey, byName) = (new StateFormatTests.Scrambler(null!), new StateFormatTests.Scrambler(null!), new StateFormatTests.Scrambler(null!));
        using var host = Host(
            silo => silo.AddGossipGrainStorage("code", options => options.GrainStorageSerializer = byCode)
                .AddGossipGrainStorage("builder", storage => storage.Configure(options => options.GrainStorageSerializer = byCode))
                .AddGossipGrainStorage("named").AddGossipGrainStorage("plain")
                .Services.AddKeyedSingleton<IGrainStorageSerializer>("secret", byKey).AddKeyedSingleton<IGrainStorageSerializer>("named", byName),
            (Provider, "Gossip"),
            ("Orleans:GrainStorage:key:ProviderType", "Gossip"),
            ("Orleans:GrainStorage:key:SerializerKey", "secret"));

        string[] names = ["code", "builder", "key", "named", "plain"];
        Assert.Equal(
            [byCode, byCode, byKey, byName, host.Services.GetRequiredService<IGrainStorageSerializer>()],
            names.Select(name => host.Services.GetRequiredService<IOptionsMonitor<GossipGrainStorageOptions>>().Get(name).GrainStorageSerializer));
    }

    [Fact]
    public async Task Key_without_a_serializer_stops_the_start()
    {
        using var host =
            Host((Provider, "Gossip"), ("Orleans:GrainStorage:carts:ProviderType", "Gossip"), ("Orleans:GrainStorage:carts:SerializerKey", "secret"));
        var error = await Assert.ThrowsAsync<OptionsValidationException>(
            () => host.Services.GetRequiredService<IAsyncStartupValidator>().ValidateAsync(TestContext.Current.CancellationToken));
        Assert.Contains("Orleans:GrainStorage:carts:SerializerKey is 'secret'", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Reminders_without_gossip_clustering_throw_and_name_the_missing_call()
    {
        using var host = Host(static silo => silo.UseLocalhostClustering().UseGossipReminders());
        var error = Assert.Throws<OrleansConfigurationException>(() => host.Services.GetRequiredService<IReminderTable>());
        Assert.Contains("AddGossip()", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Last_provider_of_reminders_is_used()
    {
        using var host = Host(static silo => silo.UseGossipClustering().UseInMemoryReminderService().UseGossipReminders());
        Assert.IsType<GossipReminderTable>(host.Services.GetRequiredService<IReminderTable>());
    }

    private static IHost Host(params (string Key, string Value)[] settings) => Host(static _ => { }, settings);

    private static IHost Host(Action<ISiloBuilder> configure, params (string Key, string Value)[] settings)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Configuration.AddInMemoryCollection(settings.ToDictionary(static item => item.Key, static item => (string?)item.Value));
        builder.UseOrleans(configure);
        return builder.Build();
    }
}
