using System.Diagnostics.Metrics;
using Gossip;
using Gossip.DataProtection;
using Gossip.Hosting;
using Gossip.Runtime;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.KeyManagement.Internal;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Microsoft.AspNetCore.DataProtection;

/// <summary>Keeps the keys of Data Protection in the cluster's store.</summary>
public static class GossipDataProtectionBuilderExtensions
{
    /// <summary>
    /// Keeps the keys that protect cookies and antiforgery tokens in the cluster's store, so that all instances read each other's. Also adds a gossip
    /// node with a table, if there is none, and the health check <c>gossip-data-protection</c>. If another repository was configured before
    /// this call, such as Redis or a folder, its keys are imported, and new keys are written to both.
    /// </summary>
    /// <param name="builder">The result of <c>AddDataProtection()</c>.</param>
    /// <returns>The same builder.</returns>
    /// <remarks>
    /// The host needs <see cref="TableOptions.DataDirectory"/> or <see cref="TableOptions.AcceptLoss"/>. Every member and client of the cluster can read the
    /// keys, unless you also call <c>ProtectKeysWithCertificate</c> or the like.
    /// </remarks>
    public static IDataProtectionBuilder PersistKeysToGossip(this IDataProtectionBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var services = builder.Services;
        services.PostConfigure<GossipOptions>(static options => options.Table ??= new TableOptions());
        if (services.Any(static service => service.ServiceType == typeof(StoreRepository)))
        {
            return builder;
        }

        services.AddSingleton<IValidateOptions<GossipOptions>>(new DataDirectoryValidator("the Data Protection keys"));
        services.AddGossipApplication("keys", needsMember: false).AddMetrics().AddLogging();
        AddRepository(services);
        Decorate<IDefaultKeyResolver, ActiveKeySelector>(services, static (own, provider) =>
            new(own, provider.GetRequiredService<StoreRepository>(), provider.GetRequiredService<IOptions<KeyManagementOptions>>().Value, Logger(provider)));
        services.AddSingleton(static provider => new ClusterKeyManager(
            ActivatorUtilities.CreateInstance<XmlKeyManager>(provider),
            provider.GetRequiredService<IGossipLocks>(),
            provider.GetRequiredService<StoreRepository>(),
            provider.GetRequiredService<IMeterFactory>().Create("Gossip"),
            provider.GetRequiredService<ActiveKeySelector>(),
            provider.GetRequiredService<GossipNode>().Time));
        services.Replace(ServiceDescriptor.Singleton<IKeyManager>(static provider => provider.GetRequiredService<ClusterKeyManager>()));
        services.AddHostedService<KeyWatcher>();
        services.AddHealthChecks().AddCheck<ClusterKeyManager>("gossip-data-protection", tags: ["ready"]);
        Decorate<IKeyRingProvider, ClusterKeyRing>(services, static (own, provider) => new(own, provider.GetRequiredService<ClusterKeyManager>()));
        return builder;
    }

    private static void AddRepository(IServiceCollection services)
    {
        services.AddSingleton(static provider => new StoredKeys(
            provider.GetRequiredService<GossipStore>().Unrestricted,
            provider.GetRequiredService<IOptions<GossipOptions>>().Value.ApplicationName,
            Logger(provider)));
        services.AddSingleton(static provider =>
            new StoreRepository(provider.GetRequiredService<StoredKeys>(), provider.GetRequiredService<GossipNode>(), Logger(provider)));
        services.AddOptions<KeyManagementOptions>().Configure<StoreRepository, IServiceProvider>(static (options, repository, provider) =>
        {
            repository.Former ??= options.XmlRepository is { } former ? new PreviousKeyRepository(former, Logger(provider)) : null;
            options.XmlRepository = repository;
        });
    }

    private static SafeLogger Logger(IServiceProvider provider) => new(provider.GetRequiredService<ILoggerFactory>().CreateLogger("Gossip.DataProtection"));

    /// <summary>ASP.NET Core's own classes are internal, so only their registrations name them.</summary>
    private static void Decorate<TService, TDecorator>(IServiceCollection services, Func<TService, IServiceProvider, TDecorator> decorate)
        where TService : class
        where TDecorator : class, TService
    {
        var own = services.Last(static service => service.ServiceType == typeof(TService) && !service.IsKeyedService);
        services.Remove(own);
        services.AddSingleton(provider => decorate(
            (TService)(own.ImplementationInstance ?? own.ImplementationFactory?.Invoke(provider)
                ?? ActivatorUtilities.CreateInstance(provider, own.ImplementationType!)),
            provider));
        services.AddSingleton<TService>(static provider => provider.GetRequiredService<TDecorator>());
    }
}
