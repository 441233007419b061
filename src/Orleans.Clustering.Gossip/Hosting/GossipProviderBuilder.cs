using Gossip.Hosting;
using Gossip.Primitives;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Clustering.Gossip;
using Orleans.Providers;

[assembly: RegisterProvider("Gossip", "Clustering", "Silo", typeof(GossipProviderBuilder))]
[assembly: RegisterProvider("Gossip", "Clustering", "Client", typeof(GossipProviderBuilder))]

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Chooses gossip clustering if the section <c>Orleans:Clustering</c> has <c>ProviderType = Gossip</c>, and reads that section. Its keys are the names
/// of the options. Seeds can also be given as a comma-separated connection string, which is how .NET Aspire and other tools provide them.
/// </summary>
internal sealed class GossipProviderBuilder : IProviderBuilder<ISiloBuilder>, IProviderBuilder<IClientBuilder>
{
    /// <summary>The configuration key that .NET Aspire sets to the name of a provider's connection string.</summary>
    public const string ServiceKey = "ServiceKey";

    private const string ConnectionString = "ConnectionString";
    private const string ConnectionName = "ConnectionName";

    /// <summary>
    /// The configuration key that enables the lease provider. It is in <c>Orleans:Clustering</c> because Orleans has no section for lease providers.
    /// </summary>
    private const string Leases = "Leases";

    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) => builder.UseGossipClustering();

    public void Configure(IClientBuilder builder, string? name, IConfigurationSection configurationSection) => builder.UseGossipClustering();

    /// <summary>Whether the section enables the lease provider.</summary>
    public static bool UsesLeases(IConfiguration configuration) =>
        TextValue.TryParseBoolean(TextValue.Unquote(ProviderSection.Clustering.Find(configuration)?[Leases] ?? ""), out var useLeases) && useLeases;

    public static void Bind(GossipClusteringOptions target, IConfigurationSection section, IConfiguration configuration, IServiceProvider services) =>
        GossipConfiguration.Bind(target, section, configuration, services.GetService<ILoggerFactory>, reader =>
        {
            reader.MarkKnown(ProviderSection.ProviderType);
            reader.IsShared = services.GetService<TableMode>() is { IsExternal: true };
            GossipConfiguration.WarnOfUnknownListenerKeys(reader);
            reader.Flag(Leases, static _ => { }); // only marks the key as known; UsesLeases reads it
            ReadOwnOptions(reader, target);
            foreach (var seed in TextValue.SplitList(ReadConnectionString(reader, target, configuration)).Except(target.Seeds, StringComparer.Ordinal).ToList())
            {
                target.Seeds.Add(seed);
            }
        });

    /// <summary>Reads the options that a node without Orleans lacks. <see cref="SiloOptionKeys"/> lists them.</summary>
    public static void ReadOwnOptions(OptionSection reader, GossipClusteringOptions target)
    {
        reader.Duration(nameof(target.InitializationTimeout), value => target.InitializationTimeout = value);
        reader.Value<DeathVotes>(nameof(target.DeathVotes), DeathVotesConverter.TryParse, value => target.DeathVotes = value, DeathVotesConverter.Choices);
        reader.Duration(nameof(target.StopWithoutMajorityAfter), value => target.StopWithoutMajorityAfter = value);
        reader.Choice<GrainConnections>(nameof(target.GrainConnections), value => target.GrainConnections = value);
    }

    /// <summary>
    /// Gets the connection string, which is either given directly or referenced by name. A name that refers to no connection string is an error,
    /// because the silo would otherwise start a cluster of its own. As an exception, a <c>ServiceKey</c> without a connection string is accepted if seeds are
    /// configured another way.
    /// </summary>
    private static string ReadConnectionString(OptionSection reader, GossipClusteringOptions target, IConfiguration configuration)
    {
        var text = reader.MarkKnown(ConnectionString);
        var name = reader.MarkKnown(ConnectionName);
        var key = reader.MarkKnown(ServiceKey);
        if (text is not null || (name ?? key) is not { } reference)
        {
            return text ?? "";
        }

        text = configuration.GetConnectionString(reference) ?? "";
        if (string.IsNullOrWhiteSpace(text) && (name is not null || target is { Seeds.Count: 0, SeedsFile: null }))
        {
            reader.Failures.Add(
                $"{(name is null ? ServiceKey : ConnectionName)} is '{reference}', but there is no connection string with that name: "
                + $"set ConnectionStrings:{reference} (or the environment variable ConnectionStrings__{reference}) to the seeds, separated by commas.");
        }

        return text;
    }
}
