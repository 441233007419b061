using Azure.Data.Tables;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Serialization.Configuration;
using StackExchange.Redis;

namespace Gossip.SiloProgram.Shop;

/// <summary>Builds a host from the manual's calls. It sets no address and no timing.</summary>
internal static class Setup
{
    private static string DataDirectory => Path.GetFullPath("data");

    public static IHost Build(ShopRole role, List<Call> calls)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.AddSimpleConsole(static console => console.SingleLine = true)
            .AddFilter("Orleans", LogLevel.Warning)
            .AddFilter("Polly", LogLevel.Warning)
            .AddFilter("Orleans.Clustering.Gossip", LogLevel.Information);
        builder.Services.AddHealthChecks();
        builder.Services.KeepGrainsBeside(typeof(Setup));

        // Orleans reads a stored state without attributes only if its type is allowed.
        builder.Services.Configure<TypeManifestOptions>(static options => options.AllowedTypes.Add(typeof(JsonTotal).FullName!));
        var database = builder.Configuration.GetConnectionString(ShopProtocol.Database) ?? "";
        switch (role)
        {
            case ShopRole.Silo:
                builder.UseOrleans(silo => calls.ForEach(call => Add(silo, call, database)));
                break;
            case ShopRole.Client:
                builder.UseOrleansClient(client => calls.ForEach(call => Add(client, call, database)));
                break;
            case ShopRole.Voter:
                AddVoter(builder);
                break;
        }

        return builder.Build();
    }

    private static ISiloBuilder Add(ISiloBuilder silo, Call call, string database) => call switch
    {
        Call.RedisClustering => silo.UseRedisClustering(database),
        Call.AzureClustering => silo.UseAzureStorageClustering(options => options.TableServiceClient = new TableServiceClient(database)),
        Call.GossipClustering => silo.UseGossipClustering(),
        Call.RedisReminders => silo.UseRedisReminderService(options => options.ConfigurationOptions = ConfigurationOptions.Parse(database)),
        Call.AzureReminders => silo.UseAzureTableReminderService(database),
        Call.GossipReminders => silo.UseGossipReminders(),
        Call.RedisStorage => silo.AddRedisGrainStorage(
            ShopProtocol.DatabaseStorage, options => options.ConfigurationOptions = ConfigurationOptions.Parse(database)),
        Call.GossipStorage => silo.AddGossipGrainStorage(ShopProtocol.StoreStorage),
        Call.AddGossip => silo.AddGossip(),
        Call.StoreOptions => silo.AddGossip(static options =>
        {
            options.Table!.InitialNodes = 3;
            options.Table.DataDirectory = DataDirectory;
        }),
        Call.TagAndHandler => silo.AddGossip(static options => options.Tags.Add(ShopProtocol.Tag)).AddGossipHandler<Prices>(),
        Call.GossipPlacement => silo.AddGossipPlacement(options => ConfigurePlacement(options, silo.Configuration)),
        _ => throw new ArgumentOutOfRangeException(nameof(call), call, "A silo has no such call."),
    };

    private static void ConfigurePlacement(Orleans.Clustering.Gossip.GossipPlacementOptions options, IConfiguration configuration)
    {
        configuration.Bind("Placement", options);
        // These ledgers are nothing but their state, so only the check of that state keeps some of them from migrating.
        Type[] asking =
        [
            typeof(Counter), typeof(PlainLedger), typeof(NoSerializerLedger), typeof(PrivateMemberLedger),
            typeof(NestedMemberLedger), typeof(SubclassMemberLedger),
        ];
        options.ShouldMigrate = grainClass => asking.Contains(grainClass) ? true : null;
    }

    private static IClientBuilder Add(IClientBuilder client, Call call, string database) => call switch
    {
        Call.RedisClustering => client.UseRedisClustering(database),
        Call.AzureClustering => client.UseAzureStorageClustering(options => options.TableServiceClient = new TableServiceClient(database)),
        Call.GossipClustering => client.UseGossipClustering(),
        Call.AddGossip => client.AddGossip(),
        _ => throw new ArgumentOutOfRangeException(nameof(call), call, "A client has no such call."),
    };

    /// <summary>Adds the third voter of docs/orleans/production.md.</summary>
    private static void AddVoter(HostApplicationBuilder voter) => voter.AddGossip(options =>
    {
        options.ClusterName = voter.Configuration["Orleans:ClusterId"]!;
        options.ServiceId = voter.Configuration["Orleans:ServiceId"]!;
        options.AllowClusterRename = true;
        options.Table ??= new TableOptions();
    });
}
