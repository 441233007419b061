using Gossip;
using Gossip.AspNetCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Microsoft.Extensions.Hosting;

/// <summary>Adds a web server for the gossip node of an application that has none.</summary>
public static class GossipWebListenerHostApplicationBuilderExtensions
{
    /// <summary>The listener's section in silos and clients of Orleans, beside the other options of their node.</summary>
    private const string SectionOfSilos = "Orleans:Clustering:Listener";

    /// <summary>
    /// Adds a web server at which other nodes reach the gossip node of this application by WebSocket and HTTP. It listens at the port and path of
    /// <see cref="WebOptions.Address"/>. It starts before the node and stops after it, whatever the order of the calls. In an application that has a
    /// web server already, use <c>MapGossip</c> instead.
    /// </summary>
    /// <typeparam name="TBuilder">The type of the builder.</typeparam>
    /// <param name="builder">The builder of an application with a gossip node, see <c>AddGossip</c>.</param>
    /// <param name="configure">Sets options. It is called after the configuration sections <c>Gossip:Listener</c> and, for silos, <c>Orleans:Clustering:Listener</c> were read. Default: none.</param>
    /// <returns>The builder.</returns>
    public static TBuilder AddGossipWebListener<TBuilder>(this TBuilder builder, Action<GossipWebListenerOptions>? configure = null)
        where TBuilder : IHostApplicationBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddOptions<GossipWebListenerOptions>()
            .Bind(builder.Configuration.GetSection(GossipWebListenerOptions.SectionName))
            .Bind(builder.Configuration.GetSection(SectionOfSilos))
            .Configure(configure ?? (static _ => { }));
        builder.Services.TryAddEnumerable(ServiceDescriptor.Singleton<IHostedService, GossipWebListener>());
        return builder;
    }
}
