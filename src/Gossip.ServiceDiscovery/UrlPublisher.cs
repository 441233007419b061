using System.Net;
using Gossip.Runtime;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Gossip.ServiceDiscovery;

/// <summary>Publishes this node's URLs when its server listens, and withdraws them before the server stops.</summary>
internal sealed partial class UrlPublisher(
    IGossipMembers members,
    IGossipMessaging messages,
    HealthCheckService health,
    IOptions<GossipDiscoveryOptions> options,
    IOptions<GossipOptions> node,
    SafeLogger<UrlPublisher> logger,
    IServer? server = null) : IHostedLifecycleService, IDisposable
{
    private static readonly TimeSpan CheckPeriod = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _stopping = new();
    private Task? _publishing;

    /// <summary>Gets the URL at which other nodes reach an address that the server listens on. Null if they cannot.</summary>
    public static Uri? Reachable(string listening, IPAddress node)
    {
        var address = BindingAddress.Parse(listening);
        var host = address.Host is "*" or "+" or "0.0.0.0" or "[::]" ? $"{node}" : address.Host;
        var url = address.IsUnixPipe || address.IsNamedPipe ? null : new UriBuilder(address.Scheme, host, address.Port).Uri;
        return url is { IsLoopback: true } && !IPAddress.IsLoopback(node) ? null : url;
    }

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        var listening = server?.Features.Get<IServerAddressesFeature>()?.Addresses ?? [];
        var self = members.View.Local.Address.Address;
        var candidates = options.Value.Urls.Count > 0 ? options.Value.Urls : listening.Select(one => Reachable(one, self)).OfType<Uri>();
        var urls = candidates.DistinctBy(static url => url.Scheme, StringComparer.Ordinal).ToList();
        if (urls.Count > 0 && !node.Value.Client)
        {
            _publishing = PublishAsync(urls);
        }
        else if (listening.Count > 0 && !node.Value.Client)
        {
            LogUnreachable(logger, string.Join(", ", listening), self);
        }

        return Task.CompletedTask;
    }

    /// <summary>The host calls this before it stops the server and the node.</summary>
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        if (_publishing is not { } publishing)
        {
            return;
        }

        _publishing = null;
        await _stopping.CancelAsync().ConfigureAwait(false);
        await publishing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await WithdrawAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // fails if the node has already stopped
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose()
    {
        _stopping.Cancel();
        _stopping.Dispose();
    }

    [LoggerMessage(
        960,
        LogLevel.Warning,
        "This node's URL is not published: its server listens on {Listening}, which other members cannot reach at {Address}. "
        + "Listen on all addresses, as in ASPNETCORE_URLS=http://+:8080, or set GossipDiscoveryOptions.Urls.")]
    private static partial void LogUnreachable(ILogger logger, string listening, IPAddress address);

    [LoggerMessage(961, LogLevel.Warning, "{Node} has not confirmed the removal of this node's URL, so its requests may fail when this server stops.")]
    private static partial void LogUnconfirmed(ILogger logger, string node, Exception error);

    [LoggerMessage(962, LogLevel.Error, "The URL of this node could not be published, so other members do not call it.")]
    private static partial void LogNotPublished(ILogger logger, Exception error);

    private async Task PublishAsync(List<Uri> urls)
    {
        var tag = options.Value.HealthCheckTag;
        var stopping = _stopping.Token;
        var wasReady = false;
        using var timer = new PeriodicTimer(CheckPeriod, (members as GossipNode)?.Time ?? TimeProvider.System);
        do
        {
            var isReady = tag is null
                || (await health.CheckHealthAsync(check => check.Tags.Contains(tag), stopping).ConfigureAwait(false)).Status != HealthStatus.Unhealthy;
            try
            {
                if (isReady != wasReady)
                {
                    await OfferAsync(isReady ? urls : [], stopping).ConfigureAwait(false);
                    wasReady = isReady;
                }
            }
            catch (GossipStateException e) when (e.State is GossipNodeState.Stopping or GossipNodeState.Stopped)
            {
                return; // the node can stop before this service
            }
            catch (GossipException e)
            {
                LogNotPublished(logger, e);
            }
        }
        while (await timer.WaitForNextTickAsync(stopping).ConfigureAwait(false));
    }

    private Task OfferAsync(List<Uri> urls, CancellationToken cancellationToken) => members.UpdateAsync(
        change =>
        {
            foreach (var scheme in MemberUrls.Schemes)
            {
                var key = MemberUrls.KeyOf(scheme);
                if (urls.Find(url => url.Scheme == scheme) is { } offered)
                {
                    change.Set(key, offered.AbsoluteUri);
                }
                else
                {
                    change.Delete(key);
                }
            }
        },
        cancellationToken);

    private async Task WithdrawAsync(CancellationToken cancellationToken)
    {
        await OfferAsync([], cancellationToken).ConfigureAwait(false);
        await Task.WhenAll(members.View.Present.Where(static member => !member.IsLocal).Select(ConfirmAsync)).ConfigureAwait(false);
        await Task.Delay(options.Value.DrainTime, (members as GossipNode)?.Time ?? TimeProvider.System, cancellationToken).ConfigureAwait(false);

        async Task ConfirmAsync(ClusterMember member)
        {
            try
            {
                await messages.RequestAsync(member.Id, MemberUrls.MessageType, MessagePayload.Empty, cancellationToken).ConfigureAwait(false);
            }
            catch (GossipException e) when (e is not (NoHandlerException or MemberUnreachableException or RequestRefusedException))
            {
                LogUnconfirmed(logger, member.Name, e);
            }
            catch (GossipException)
            {
                // The member calls no services, or is stopping, too.
            }
        }
    }
}
