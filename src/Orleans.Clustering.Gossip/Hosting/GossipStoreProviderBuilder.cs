using Gossip.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Clustering.Gossip;
using Orleans.Providers;

[assembly: RegisterProvider("Gossip", "GrainStorage", "Silo", typeof(GossipGrainStorageProviderBuilder))]
[assembly: RegisterProvider("Gossip", "Reminders", "Silo", typeof(GossipRemindersProviderBuilder))]

namespace Orleans.Clustering.Gossip;

/// <summary>Adds grain storage for each section <c>Orleans:GrainStorage:NAME</c> with <c>ProviderType = Gossip</c>.</summary>
internal sealed class GossipGrainStorageProviderBuilder : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) => builder.AddGossipGrainStorage(name!).Services
        .AddSingleton<IConfigurationValidator>(services => new GrainStorageSectionCheck(configurationSection, services.GetService<ILoggerFactory>));
}

/// <summary>Adds reminders for the section <c>Orleans:Reminders</c> with <c>ProviderType = Gossip</c>.</summary>
internal sealed class GossipRemindersProviderBuilder : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.UseGossipReminders().Services.AddOptions<GossipReminderOptions>().Configure<IServiceProvider>((options, services) =>
            GossipConfiguration.Bind(options.GetType(), configurationSection, services.GetService<ILoggerFactory>, reader =>
            {
                reader.MarkKnown(GossipProviderBuilder.ProviderType);
                reader.MarkKnown(GossipProviderBuilder.ServiceKey); // Aspire sets it; ignored, because reminders use the node of Orleans:Clustering
                reader.Flag(nameof(options.AcceptLoss), value => options.AcceptLoss = value);
            }));
}
