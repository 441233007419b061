using System.Diagnostics.Metrics;
using Gossip;
using Gossip.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.KeyManagement.Internal;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;

namespace Microsoft.AspNetCore.DataProtection;

/// <summary>Keeps the keys of Data Protection in the cluster's store.</summary>
public static class GossipDataProtectionBuilderExtensions
{
    /// <summary>
    /// Keeps the keys that protect cookies and antiforgery tokens in the cluster's store, so that all instances read each other's. Also adds a gossip
    /// node with a table, if there is none, and the health check <c>gossip-data-protection</c>.
    /// </summary>
    /// <param name="builder">The result of <c>AddDataProtection()</c>.</param>
    /// <param name="acceptLoss">
    /// Whether the host may start without <c>Gossip:Table:DataDirectory</c>. The keys are then lost when all instances stop, which signs all users out
    /// and makes all protected data unreadable. Default: false.
    /// </param>
    /// <returns>The same builder.</returns>
    /// <remarks>Every member and client of the cluster can read the keys, unless you also call <c>ProtectKeysWithCertificate</c> or the like.</remarks>
    public static IDataProtectionBuilder PersistKeysToGossip(this IDataProtectionBuilder builder, bool acceptLoss = false)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var services = builder.Services;
        services.AddOptions<GossipOptions>()
            .PostConfigure(static options => options.Table ??= new TableOptions())
            .Validate(
                options => acceptLoss || options.Client || options.Table is { Votes: false } or { DataDirectory: not null },
                "The keys of Data Protection would be lost when all instances stop. Set Gossip:Table:DataDirectory to a folder that outlasts this instance, "
                + "or accept the loss with PersistKeysToGossip(acceptLoss: true).");
        if (services.Any(static service => service.ServiceType == typeof(StoreRepository)))
        {
            return builder;
        }

        services.AddGossip().AddMetrics().AddLogging();
        services.AddSingleton(static provider => new StoreRepository(provider.GetRequiredService<IGossipStore>()));
        services.AddOptions<KeyManagementOptions>().Configure<StoreRepository>(static (options, repository) => options.XmlRepository = repository);
        services.AddSingleton(static provider => new ClusterKeyManager(
            ActivatorUtilities.CreateInstance<XmlKeyManager>(provider),
            provider.GetRequiredService<IGossipLocks>(),
            provider.GetRequiredService<StoreRepository>(),
            provider.GetRequiredService<IMeterFactory>().Create("Gossip"),
            provider.GetRequiredService<ILoggerFactory>().CreateLogger("Gossip.DataProtection"),
            provider.GetService<GossipNode>()?.Time ?? TimeProvider.System));
        services.Replace(ServiceDescriptor.Singleton<IKeyManager>(static provider => provider.GetRequiredService<ClusterKeyManager>()));
        services.AddHostedService<KeyWatcher>();
        services.AddHealthChecks().AddCheck<ClusterKeyManager>("gossip-data-protection", tags: ["ready"]);
        DecorateKeyRing(services);
        return builder;
    }

    /// <summary>ASP.NET Core's own class is internal, so only its registration names it.</summary>
    private static void DecorateKeyRing(IServiceCollection services)
    {
        var own = services.Last(static service => service.ServiceType == typeof(IKeyRingProvider) && !service.IsKeyedService);
        services.Remove(own);
        services.AddSingleton<IKeyRingProvider>(provider => new ClusterKeyRing(
            (IKeyRingProvider)(own.ImplementationInstance ?? own.ImplementationFactory?.Invoke(provider)
                ?? ActivatorUtilities.CreateInstance(provider, own.ImplementationType!)),
            provider.GetRequiredService<ClusterKeyManager>()));
    }
}
