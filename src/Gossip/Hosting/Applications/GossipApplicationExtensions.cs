using Gossip;
using Gossip.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers libraries that keep a part of an application in the cluster.</summary>
internal static class GossipApplicationExtensions
{
    /// <summary>
    /// Adds a gossip node for a part that <see cref="GossipOptions.ApplicationName"/> keeps apart. The start fails if different programs would
    /// share the part by accident.
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="part">The name of the part: <c>cache</c>, <c>hubs</c> or <c>keys</c>.</param>
    /// <param name="needsMember">Whether <see cref="GossipOptions.Client"/> is refused, and an Orleans client becomes a member that never votes.</param>
    /// <returns>The service collection.</returns>
    public static IServiceCollection AddGossipApplication(this IServiceCollection services, string part, bool needsMember)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(part);
        return services.AddGossip().AddPart(part, needsMember);
    }

    internal static IServiceCollection AddPart(this IServiceCollection services, string part, bool needsMember)
    {
        services.AddSingleton(new GossipApplicationPart(part, needsMember)).AddHostedService<ProgramConflictMonitor>().AddOptions<GossipOptions>()
            .Validate(options => !needsMember || !options.Client, $"Only members of the cluster can use the {part}. Remove Gossip:Client.");
        return services;
    }

    /// <summary>Reads options as those of the section <c>Gossip</c> are read. An invalid value is an error, and an unknown key causes a warning.</summary>
    /// <typeparam name="TOptions">The type of the options.</typeparam>
    /// <param name="builder">The options builder.</param>
    /// <param name="name">The path of the section.</param>
    /// <param name="read">Reads every option. A key that it does not ask for is unknown.</param>
    /// <returns>The options builder.</returns>
    internal static OptionsBuilder<TOptions> BindGossipSection<TOptions>(
        this OptionsBuilder<TOptions> builder, string name, Action<GossipSection, TOptions> read)
        where TOptions : class
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentNullException.ThrowIfNull(read);
        var isLogged = false; // a host creates options twice, once only to validate them
        return builder.Configure<IServiceProvider>((options, provider) =>
        {
            var configuration = provider.GetService<IConfiguration>();
            if (configuration?.GetSection(name) is { } section)
            {
                GossipConfiguration.Bind(
                    typeof(TOptions),
                    section,
                    () => Interlocked.Exchange(ref isLogged, true) ? null : provider.GetService<ILoggerFactory>(),
                    reader => read(new GossipSection(reader), options),
                    configuration);
            }
        });
    }
}
