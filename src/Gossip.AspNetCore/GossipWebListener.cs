using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore;

/// <summary>
/// A web server for a gossip node whose host has no web server of its own. It starts before the node, so that other nodes can connect immediately. It
/// stops after the node has left the cluster.
/// </summary>
internal sealed class GossipWebListener(GossipNode node, IOptions<GossipWebListenerOptions> options, IConfiguration configuration, ILoggerFactory loggerFactory)
    : IHostedLifecycleService, IAsyncDisposable
{
    private WebApplication? _application;

    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        var (url, path) = GetListenUrlAndPath(options.Value.Url, new GossipWebEndpoint(node).Address);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseUrls(url).UseKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxRequestBodySize = GossipWebEndpoint.MaxRequestBytes;
            kestrel.Configure(configuration.GetSection("Kestrel"));
            kestrel.ConfigureHttpsDefaults(https => https.ServerCertificate = options.Value.Certificate ?? https.ServerCertificate);
        });
        builder.Services.AddRoutingCore();
        builder.Services.AddSingleton(node).AddSingleton(loggerFactory);
        builder.Services.AddSingleton<IHostLifetime>(new NoSignalLifetime());
        _application = builder.Build();
        _application.MapGossip(path);
        await _application.StartAsync(cancellationToken).ConfigureAwait(false);
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        await node.StopAsync(cancellationToken).ConfigureAwait(false); // the host stops the node in this phase too, possibly at the same time
        await (_application?.StopAsync(cancellationToken) ?? Task.CompletedTask).ConfigureAwait(false);
    }

    public ValueTask DisposeAsync() => _application?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>
    /// Gets the URL to listen at and the path of the endpoint, from <see cref="GossipWebListenerOptions.Url"/> or else from
    /// <see cref="WebOptions.Address"/>.
    /// </summary>
    /// <exception cref="GossipOptionsException">Neither option is set, or <see cref="GossipWebListenerOptions.Url"/> is not a valid URL.</exception>
    internal static (string Url, string Path) GetListenUrlAndPath(string? listenUrl, Uri? advertisedUrl)
    {
        var url = listenUrl is null ? advertisedUrl
            : Uri.TryCreate(listenUrl, UriKind.Absolute, out var parsed)
                && parsed is { Scheme: "ws" or "wss" or "http" or "https", Port: not 0, UserInfo: "", Query: "", Fragment: "" } ? parsed
            : null;
        if (url is null)
        {
            throw new GossipOptionsException([listenUrl is null
                ? "AddGossipWebListener needs the URL at which other nodes reach this one. Set Web.Address, for example to https://node-1.example/gossip."
                : $"{GossipWebListenerOptions.SectionName}:{nameof(GossipWebListenerOptions.Url)}: '{listenUrl}' is not valid. "
                    + "Specify the scheme, host, port and path, for example http://0.0.0.0:8080/gossip."]);
        }

        // Without an explicit Url, listen on all addresses unless the host is loopback. This machine may not be able to resolve the name
        // that other nodes use for it.
        var host = listenUrl is not null || url.IsLoopback ? url.Host : "*";
        return (string.Create(CultureInfo.InvariantCulture, $"{(url.Scheme is "wss" or "https" ? "https" : "http")}://{host}:{url.Port}"), url.AbsolutePath);
    }

    /// <summary>A lifetime that ignores signals and process exit, because the application's own host handles them.</summary>
    private sealed class NoSignalLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
