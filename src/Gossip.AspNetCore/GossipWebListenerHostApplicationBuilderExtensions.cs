using Gossip;
using Gossip.AspNetCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Microsoft.Extensions.Hosting;

/// <summary>Adds a web server for the gossip node, in an application that has no web server of its own.</summary>
public static class GossipWebListenerHostApplicationBuilderExtensions
{
    /// <summary>The listener's configuration section in Orleans silos and clients, next to their other gossip options.</summary>
    private const string OrleansSectionName = "Orleans:Clustering:Listener";

    /// <summary>
    /// Adds a web server through which other nodes reach this application's gossip node over WebSocket and HTTP. By default, it listens on the port
    /// and path of <see cref="WebOptions.Address"/>. It starts before the node and stops after it, regardless of registration order. If the
    /// application already has a web server, use <c>MapGossip</c> instead.
    /// </summary>
    /// <typeparam name="TBuilder">The type of the builder.</typeparam>
    /// <param name="builder">The builder of an application with a gossip node, see <c>AddGossip</c>.</param>
    /// <param name="configure">
    /// An optional delegate that sets options. It runs after the configuration sections <c>Gossip:Listener</c> and, for silos,
    /// <c>Orleans:Clustering:Listener</c> have been read.
    /// </param>
    /// <returns>The builder.</returns>
    public static TBuilder AddGossipWebListener<TBuilder>(this TBuilder builder, Action<GossipWebListenerOptions>? configure = null)
        where TBuilder : IHostApplicationBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddOptions<GossipWebListenerOptions>()
            .Bind(builder.Configuration.GetSection(GossipWebListenerOptions.SectionName))
            .Bind(builder.Configuration.GetSection(OrleansSectionName))
            .Configure(configure ?? (static _ => { }));
        if (!builder.Services.Any(static service => service.ImplementationType == typeof(GossipWebListener)))
        {
            builder.Services.Insert(0, ServiceDescriptor.Singleton<IHostedService, GossipWebListener>()); // starts first and stops last
        }

        return builder;
    }
}
