using Gossip.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Clustering.Gossip;
using Orleans.Providers;
using Orleans.Storage;

[assembly: RegisterProvider("Gossip", "GrainStorage", "Silo", typeof(GossipGrainStorageProviderBuilder))]
[assembly: RegisterProvider("Gossip", "Reminders", "Silo", typeof(GossipRemindersProviderBuilder))]
[assembly: RegisterProvider("Gossip", "GrainStorage", "Client", typeof(SiloOnlyProviderBuilder))]
[assembly: RegisterProvider("Gossip", "Reminders", "Client", typeof(SiloOnlyProviderBuilder))]

namespace Orleans.Clustering.Gossip;

/// <summary>Adds grain storage for each section <c>Orleans:GrainStorage:NAME</c> with <c>ProviderType = Gossip</c>.</summary>
internal sealed class GossipGrainStorageProviderBuilder : IProviderBuilder<ISiloBuilder>
{
    private const string SerializerKey = "SerializerKey"; // as in Orleans' own providers

    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) => builder.AddGossipGrainStorage(name!);

    public static void Bind(GossipGrainStorageOptions options, IConfigurationSection section, IConfiguration _, IServiceProvider services) =>
        GossipConfiguration.Bind(options.GetType(), section, services.GetService<ILoggerFactory>, reader =>
        {
            reader.MarkKnown(ProviderSection.ProviderType);
            reader.MarkKnown(GossipProviderBuilder.ServiceKey);
            if (reader.MarkKnown(SerializerKey) is not { } key)
            {
                return;
            }

            if (services.GetKeyedService<IGrainStorageSerializer>(key) is { } serializer)
            {
                options.GrainStorageSerializer = serializer;
            }
            else
            {
                reader.Failures.Add(
                    $"{section.Path}:{SerializerKey} is '{key}', but no serializer has that key. "
                    + $"Register one with AddKeyedSingleton<{nameof(IGrainStorageSerializer)}, ...>(\"{key}\").");
            }
        });
}

/// <summary>Adds reminders for the section <c>Orleans:Reminders</c> with <c>ProviderType = Gossip</c>.</summary>
internal sealed class GossipRemindersProviderBuilder : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) => builder.UseGossipReminders();
}

/// <summary>Lets a client start with its silos' settings. Orleans demands a provider for each section, although a client has no storage or reminders.</summary>
internal sealed class SiloOnlyProviderBuilder : IProviderBuilder<IClientBuilder>
{
    public void Configure(IClientBuilder builder, string? name, IConfigurationSection configurationSection)
    {
    }
}
