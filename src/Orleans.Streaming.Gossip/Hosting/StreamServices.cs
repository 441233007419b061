using Gossip;
using Gossip.Coordination;
using Gossip.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Clustering.Gossip;
using Orleans.Configuration;
using Orleans.Providers;
using Orleans.Serialization;
using Orleans.Streaming.Gossip;
using Orleans.Streams;

[assembly: RegisterProvider("Gossip", "Streaming", "Silo", typeof(StreamProviderBuilder))]
[assembly: RegisterProvider("Gossip", "Streaming", "Client", typeof(StreamProviderBuilder))]

namespace Orleans.Streaming.Gossip;

/// <summary>The services that silos and clients have in common.</summary>
internal static class StreamServices
{
    /// <exception cref="OrleansConfigurationException">The silo or client has no node.</exception>
    public static GossipNode GetNode(IServiceProvider services, string name) => services.GetService<GossipNode>() ?? throw new OrleansConfigurationException(
        $"The stream provider '{name}' needs a gossip node: call UseGossipClustering(), or keep your provider, and call AddGossip() "
        + "with the Table.InitialNodes of the silos.");

    /// <summary>Returns false if the provider was added before.</summary>
    public static bool TryAdd(IServiceCollection services, IConfiguration configuration, string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        CoordinationLimitException.ValidateName(QueueRules.KeyOf(Partitions.KeyOf(name, 0), 0), "the keys of this stream provider");
        var section = new ProviderSection($"Orleans:Streaming:{name}");
        if (services.Any(service => service.ServiceType == typeof(ProviderSection) && section.Equals(service.ImplementationInstance)))
        {
            return false;
        }

        section.Use<GossipStreamOptions>(services, configuration, name, Bind);
        services.AddOptions<GossipStreamOptions>(name)
            .Validate(
                static options => options.Queues is >= 1 and <= Partitions.Count,
                $"Queues of the stream provider '{name}' must be between 1 and {Partitions.Count}.")
            .Validate(
                static options => options.MaxBacklogSize is >= 1 and <= ConsumerPublishReserve.MaxLimit,
                $"MaxBacklogSize of the stream provider '{name}' must be between 1 byte and 48 MiB. Use a broker for a longer backlog.")
            .ValidateOnStart();
        if (!services.Any(static service => service.ServiceType == typeof(StreamProviderName)))
        {
            services.AddSingleton(static _ => new OrleansInternals()).AddSingleton<StreamMetrics>().AddSingleton<StreamTracing>();
            services.TryAddSingleton<IGossipStreamBacklog, GossipStreamBacklog>();
            services.AddSingleton<IEventConsumer, EventConsumer>(); // Orleans looks among the services for an extension that a grain or client lacks
            services.AddHealthChecks().AddCheck<StreamHealthCheck>(StreamHealthCheck.Name, tags: ["ready"]);
        }

        services.AddSingleton(new StreamProviderName(name));
        services.AddSerializer(static serializer => serializer.AddAssembly(typeof(EventBatch).Assembly));
        return true;
    }

    private static void Bind(GossipStreamOptions options, IConfigurationSection section, IConfiguration _, IServiceProvider services) =>
        GossipConfiguration.Bind(options.GetType(), section, services.GetService<ILoggerFactory>, reader =>
        {
            reader.MarkKnown(ProviderSection.ProviderType);
            reader.MarkKnown(GossipProviderBuilder.ServiceKey);
            reader.Number<int>(nameof(options.Queues), value => options.Queues = value);
            reader.Size<int>(nameof(options.MaxBacklogSize), value => options.MaxBacklogSize = value);
        });
}

/// <summary>Adds a provider for each section <c>Orleans:Streaming:NAME</c> with <c>ProviderType = Gossip</c>.</summary>
internal sealed class StreamProviderBuilder : IProviderBuilder<ISiloBuilder>, IProviderBuilder<IClientBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) => builder.AddGossipStreams(name!);

    public void Configure(IClientBuilder builder, string? name, IConfigurationSection configurationSection) => builder.AddGossipStreams(name!);
}

internal sealed class StreamDirectoryValidator(IOptions<GossipClusteringOptions> clustering) : SiloDirectoryValidator(clustering, "the events of streams");
