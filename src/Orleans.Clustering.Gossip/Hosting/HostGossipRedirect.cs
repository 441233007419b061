using System.Net;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Makes <c>builder.AddGossip()</c> on a silo's host mean <c>silo.AddGossip()</c>. A node stays as it is if it may have a cluster or data of its own,
/// or if the silo would refuse to start. Without seeds, its log and its health check then name the right call.
/// </summary>
internal static class HostGossipRedirect
{
    /// <summary>Orleans.Gossip calls this by its name. <c>UseOrleans</c> and the seeds may come later, so nothing is decided yet.</summary>
    public static void Offer(IHostApplicationBuilder builder) => HostBuildHook.RunLast(builder, GiveToSilo);

    private static void GiveToSilo(HostBuilderContext host, IServiceCollection services)
    {
        var hasSilo = services.Any(static service => service.ServiceType == typeof(Silo));
        if (!hasSilo || SiloFeatures.AreAdded(services) || Preview<GossipOptions>(host, services) is not { } options)
        {
            return;
        }

        if (!MayStandAlone(options) && FitsNames(options, host, services) && FitsAddress(options, host, services))
        {
            services.AddOrleans(static silo => silo.AddGossip());
        }
    }

    private static bool FitsNames(GossipOptions options, HostBuilderContext host, IServiceCollection services)
    {
        var unnamed = new GossipOptions();
        var orleans = Preview<ClusterOptions>(host, services);
        var fitsCluster = options.ClusterName == unnamed.ClusterName || options.ClusterName == orleans?.ClusterId;
        var fitsService = options.ServiceId == unnamed.ServiceId || options.ServiceId == orleans?.ServiceId;
        return fitsCluster && fitsService;
    }

    private static bool FitsAddress(GossipOptions options, HostBuilderContext host, IServiceCollection services)
    {
        if (Preview<EndpointOptions>(host, services, isFinal: false) is { AdvertisedIPAddress: { } address } && IPAddress.IsLoopback(address))
        {
            // Nodes on one machine meet without seeds, so they may have stored data under their own names.
            return options.Table?.DataDirectory is null;
        }

        return options.EncryptionKeys.Count > 0 || options.Tls is { RequireClientCertificate: true } || options.AllowPlaintext;
    }

    private static bool MayStandAlone(GossipOptions options) => options switch
    {
        { BindAddress: not null } or { AdvertiseAddress: not null } or { WebOnly: true } => true, // it may be the seed of others
        { Client: true } => true,
        { Table.InitialNodes: <= 1 } => true, // it keeps a store alone, under its own cluster name
        _ => HasSeeds(options),
    };

    private static bool HasSeeds(GossipOptions options)
    {
        var count = options.SeedProviders.Count;
        options.UseSilosAsSeeds(new NoSeeds()); // takes them only if the application has given none
        return options.SeedProviders.Count == count;
    }

    /// <summary>Creates options without creating any service of the application. Returns null if they need one, or are invalid.</summary>
    private static T? Preview<T>(HostBuilderContext host, IServiceCollection services, bool isFinal = true)
        where T : class
    {
        var few = new ServiceCollection().AddOptions().AddSingleton(host.Configuration).AddSingleton(host.HostingEnvironment);
        few.Add(services.Where(static service => service.ServiceType == typeof(IConfigureOptions<T>)));
        if (isFinal)
        {
            few.Add(services.Where(static service => service.ServiceType == typeof(IPostConfigureOptions<T>)));
        }

        using var provider = few.BuildServiceProvider();
        try
        {
            return provider.GetRequiredService<IOptions<T>>().Value;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null; // the host's start reports a real mistake
        }
    }

    private sealed class NoSeeds : ISeedProvider
    {
        public ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken) => new([]);
    }
}
