using System.Diagnostics.Metrics;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Primitives;

namespace Gossip.ServiceDiscovery;

/// <summary>Reads the URLs that members have published in their metadata, and signals each change of them. Thread-safe.</summary>
internal sealed class MemberUrls : BackgroundService
{
    /// <summary>The request by which a stopping node waits until this one has seen it withdraw.</summary>
    public const int MessageType = 122;

    private readonly IGossipMembers _members;
    private readonly Lock _gate = new();
    private CancellationTokenSource _changed = new();
    private string[] _offers = [];

    public MemberUrls(IGossipMembers members, IGossipMessaging messages, Meter meter)
    {
        _members = members;
        messages.HandleRequest(MessageType, ConfirmWithdrawalAsync); // for as long as the node runs
        meter.CreateObservableUpDownCounter("gossip.discovery.members", () => (long)_offers.Length, "{member}", "The members that offer a URL.");
    }

    public static IReadOnlyList<string> Schemes { get; } = [Uri.UriSchemeHttps, Uri.UriSchemeHttp];

    /// <summary>Fires at the next change. Get it before <see cref="Find"/>.</summary>
    public IChangeToken ChangeToken => new CancellationChangeToken(Volatile.Read(ref _changed).Token);

    public static string KeyOf(string scheme) => $"url.{scheme}";

    /// <summary>Finds the URLs of the members with a tag, for the first scheme that any offers. Suspected members count only if none is alive.</summary>
    public List<Uri> Find(string tag, IReadOnlyList<string> schemes)
    {
        var tagged = _members.View.Members.Where(member => member.Tags.Contains(tag, StringComparer.OrdinalIgnoreCase)).ToList(); // host names have no case
        return new[] { MemberState.Alive, MemberState.Suspect }
            .SelectMany(
                _ => schemes.Count > 0 ? schemes : Schemes,
                (state, scheme) => tagged.Where(member => member.State == state).Select(one => UrlOf(one, scheme)))
            .Select(static urls => urls.OfType<Uri>().ToList())
            .FirstOrDefault(static urls => urls.Count > 0) ?? [];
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

    private static Uri? UrlOf(ClusterMember member, string scheme) =>
        member.Metadata.TryGet(KeyOf(scheme), out string? text) && Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme == scheme ? url : null;

    private static bool HasUrl(ClusterMember? member) => member is { IsPresent: true } && Schemes.Any(scheme => UrlOf(member, scheme) is not null);

    /// <summary>Other changes of the members must not make proxies reload their configuration.</summary>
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

            (_offers, changed, _changed) = (offers, _changed, new());
        }

        changed.Cancel();
    }

    private async ValueTask<MessagePayload> ConfirmWithdrawalAsync(MessageContext request, CancellationToken cancellationToken)
    {
        await _members.WaitForViewAsync(view => !HasUrl(view.Find(request.Sender.Id)), cancellationToken).ConfigureAwait(false);
        SignalIfChanged();
        return MessagePayload.Empty;
    }
}
