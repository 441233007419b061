using System.Diagnostics.Metrics;
using Gossip.Runtime;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;
using Microsoft.Extensions.ServiceDiscovery;

namespace Gossip.ServiceDiscovery;

/// <summary>Reads the URLs that members have published in their metadata, and signals each change of them. Thread-safe.</summary>
internal sealed partial class MemberUrls : BackgroundService
{
    /// <summary>The request by which a stopping node waits until this one has seen it withdraw.</summary>
    public const int MessageType = 122;

    private readonly IGossipMembers _members;
    private readonly ServiceDiscoveryOptions _options;
    private readonly ILogger _logger;
    private readonly Lock _gate = new();
    private CancellationTokenSource _changed = new();
    private string[] _offers = [];
    private bool _hasLogged;

    public MemberUrls(IGossipMembers members, IGossipMessaging messages, ServiceDiscoveryOptions options, Meter meter, SafeLogger logger)
    {
        _members = members;
        _options = options;
        _logger = logger;
        messages.HandleRequest(MessageType, ConfirmWithdrawalAsync); // for as long as the node runs
        meter.CreateObservableUpDownCounter("gossip.discovery.members", () => (long)_offers.Length, "{member}", "The members that offer a URL.");
    }

    public static IReadOnlyList<string> Schemes { get; } = [Uri.UriSchemeHttps, Uri.UriSchemeHttp];

    /// <summary>Fires at the next change. Get it before <see cref="Find(ServiceEndpointQuery)"/>.</summary>
    public IChangeToken ChangeToken => new CancellationChangeToken(Volatile.Read(ref _changed).Token);

    public static string KeyOf(string scheme) => $"url.{scheme}";

    /// <summary>Finds the URLs for a query: only with allowed schemes, and with the query's port if it has one.</summary>
    public List<Uri> Find(ServiceEndpointQuery query)
    {
        if (query.EndpointName is not null)
        {
            return [];
        }

        var hasScheme = query.IncludedSchemes.Count > 0;
        var urls = Find(query.ServiceName, _options.ApplyAllowedSchemes(hasScheme ? query.IncludedSchemes : Schemes));
        if (urls.Count == 0)
        {
            return urls;
        }

        var queryUrl = hasScheme ? $"{query}" : $"any://{query}";
        if (!Uri.TryCreate(queryUrl, UriKind.Absolute, out var asked) || asked.IsDefaultPort)
        {
            return urls;
        }

        return [.. urls.Select(url => new UriBuilder(url) { Port = asked.Port }.Uri).Distinct()];
    }

    /// <summary>Finds the URLs of the members with a tag, for the first scheme that any offers. Suspected members count only if none is alive.</summary>
    public List<Uri> Find(string tag, IReadOnlyList<string> schemes)
    {
        var tagged = _members.View.Members.Where(member => member.Tags.Contains(tag, StringComparer.OrdinalIgnoreCase)).ToList(); // host names have no case
        ReadOnlySpan<MemberState> states = [MemberState.Alive, MemberState.Suspect];
        foreach (var state in states)
        {
            foreach (var scheme in schemes)
            {
                var urls = tagged.Where(member => member.State == state).Select(member => UrlOf(member, scheme)).OfType<Uri>().ToList();
                if (urls.Count > 0)
                {
                    return urls;
                }
            }
        }

        return [];
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await foreach (var _ in _members.WatchAsync(stoppingToken).ConfigureAwait(false))
            {
                SignalIfChanged();
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // A host that is disposed without a stop would log this as a failure.
        }
    }

    [LoggerMessage(963, LogLevel.Error, "A callback threw when the endpoints of a service changed, so its owner may use old endpoints. "
        + "Correct the callback on the change token. Further errors are not logged.")]
    private static partial void LogCallbackFailed(ILogger logger, Exception error);

    private static Uri? UrlOf(ClusterMember member, string scheme) =>
        member.Metadata.TryGet(KeyOf(scheme), out string? text) && Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme == scheme ? url : null;

    private static bool HasUrl(ClusterMember? member) => member is { IsPresent: true } && Schemes.Any(scheme => UrlOf(member, scheme) is not null);

    /// <summary>Fires the change token only if the state, URLs or tags of an offering member differ, because each signal makes proxies reload.</summary>
    private void SignalIfChanged()
    {
        CancellationTokenSource changed;
        lock (_gate)
        {
            string[] offers = [.. _members.View.Members.Where(HasUrl).Select(static member =>
                string.Join('\n', [$"{member.State}", .. Schemes.Select(scheme => $"{UrlOf(member, scheme)}"), .. member.Tags]))];
            if (offers.SequenceEqual(_offers, StringComparer.Ordinal))
            {
                return;
            }

            _offers = offers;
            changed = _changed;
            _changed = new();
        }

        try
        {
            changed.Cancel();
        }
        catch (AggregateException e)
        {
            // All callbacks have run. An exception of a background service would stop the host.
            if (!Interlocked.Exchange(ref _hasLogged, true))
            {
                LogCallbackFailed(_logger, e);
            }
        }
    }

    private async ValueTask<MessagePayload> ConfirmWithdrawalAsync(MessageContext request, CancellationToken cancellationToken)
    {
        await _members.WaitForViewAsync(view => !HasUrl(view.Find(request.Sender.Id)), cancellationToken).ConfigureAwait(false);
        SignalIfChanged();
        return MessagePayload.Empty;
    }
}
