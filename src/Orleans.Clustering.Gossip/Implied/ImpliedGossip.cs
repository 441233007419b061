using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>Registers the services of a silo whose calls leave the table open; see <see cref="TableMode.IsImplied"/>.</summary>
internal static class ImpliedGossip
{
    /// <summary>The service key of the provider that was registered before the call.</summary>
    private static readonly object OtherKey = new();

    public static void Register(IServiceCollection services)
    {
        var choice = ProviderChoice.Of(services);
        choice.IsImplied = true;
        services.PostConfigure<HealthCheckServiceOptions>(ImpliedVotersHealthCheck.WrapNodeCheck);
        var other = services.LastOrDefault(static service => !service.IsKeyedService && service.ServiceType == typeof(IMembershipTable));
        if (other is null)
        {
            choice.AddOurs<IMembershipTable, GossipMembershipTable>(isRequested: false);
            return;
        }

        services[services.IndexOf(other)] = ServiceDescriptor.Singleton<IMembershipTable>(CreateTable);
        services.Add(WithKey(other));
        services.AddOptions<ClusterMembershipOptions>().PostConfigure<IServiceProvider>(FitHeartbeatsToBothTables);
    }

    private static IMembershipTable CreateTable(IServiceProvider services)
    {
        var getOther = () => services.GetRequiredKeyedService<IMembershipTable>(OtherKey);
        if (!MayRunOnOurTable(services))
        {
            return getOther();
        }

        services.GetRequiredService<TableInUse>().Search = TableSearch.Open;
        return new InheritedTable(ActivatorUtilities.CreateInstance<TableFinder>(services, getOther));
    }

    /// <summary>Whether silos of 0.4 could form a cluster with these options. They took no seeds from Orleans.</summary>
    private static bool MayRunOnOurTable(IServiceProvider services)
    {
        if (!services.GetRequiredService<TableMode>().IsImplied)
        {
            return false;
        }

        var options = services.GetRequiredService<IOptions<GossipClusteringOptions>>().Value;
        var hasOwnSeeds = !options.SeedProviders.OfType<SiloSeeds>().Any();
        return options.Table is { } table && (hasOwnSeeds || table.Founding is not (TableFounding.Default or TableFounding.Seeds));
    }

    /// <summary>
    /// Orleans reads its heartbeat options before the table is known. So the silo writes heartbeats at this package's shorter interval, and allows more missed
    /// ones, which keeps the timeout that silos on another provider need.
    /// </summary>
    private static void FitHeartbeatsToBothTables(ClusterMembershipOptions options, IServiceProvider services)
    {
        var usual = new ClusterMembershipOptions().IAmAliveTablePublishTimeout;
        if (options.IAmAliveTablePublishTimeout == usual && MayRunOnOurTable(services))
        {
            options.IAmAliveTablePublishTimeout = GossipMembershipTable.HeartbeatInterval;
            options.NumMissedTableIAmAliveLimit = (int)(options.NumMissedTableIAmAliveLimit * (usual / GossipMembershipTable.HeartbeatInterval));
        }
    }

    private static ServiceDescriptor WithKey(ServiceDescriptor service) => service switch
    {
        { ImplementationInstance: { } instance } => new(service.ServiceType, OtherKey, instance),
        { ImplementationFactory: { } factory } => new(service.ServiceType, OtherKey, (provider, _) => factory(provider), service.Lifetime),
        _ => new(service.ServiceType, OtherKey, service.ImplementationType!, service.Lifetime),
    };
}
