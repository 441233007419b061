using Gossip.Discovery;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Gossip.Hosting;

/// <summary>Reads the options from the <c>Gossip</c> configuration section.</summary>
internal sealed class ConfigureGossipOptions(IConfiguration? configuration, Func<ILoggerFactory?> getLoggerFactory) : IConfigureOptions<GossipOptions>
{
    private bool _isLogged;

    public void Configure(GossipOptions options)
    {
        if (configuration?.GetSection(GossipOptions.SectionName) is { } section)
        {
            // A host creates the options twice, once to validate them and once for the node. Warnings are logged only once.
            GossipConfiguration.Bind(
                options,
                section,
                configuration,
                Interlocked.Exchange(ref _isLogged, true) ? static () => null : getLoggerFactory,
                reader => ReadOtherKeys(reader, options, configuration));

            // Picks up seeds that a configuration reload adds.
            options.SeedProviders.Add(new ConfigurationSeeds(section.GetSection(nameof(GossipOptions.Seeds)), configuration));
        }
    }

    private static void ReadOtherKeys(OptionSection reader, GossipOptions options, IConfiguration configuration)
    {
        var slips = VariableNameCheck.Find(configuration);
        reader.Failures.AddRange(slips.Select(static slip => $"{VariableNameCheck.Describe(slip.Key, slip.Meant)} {UnknownKey.Cure}"));
        GossipConfiguration.WarnOfUnknownListenerKeys(reader);
        if (options.IsOfProvider)
        {
            foreach (var key in SiloOptionKeys.All)
            {
                reader.MarkKnown(key);
            }
        }
    }
}
