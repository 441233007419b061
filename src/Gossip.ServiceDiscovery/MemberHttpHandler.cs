using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.ServiceDiscovery;

namespace Gossip.ServiceDiscovery;

/// <summary>
/// Sends each attempt of a request to a member. Only the names of other providers go through .NET's resolving handler, because that may repeat a failed
/// member, and hides the target of a redirect.
/// </summary>
internal sealed class MemberHttpHandler(MemberUrls urls, LazyNodeStarter early, ServiceEndpointResolver resolver, DelegatingHandler resolving)
    : DelegatingHandler
{
    private static readonly HttpRequestOptionsKey<Uri[]> Attempts = new("Gossip.ServiceDiscovery.Attempts");

    private readonly ConcurrentDictionary<string, long> _turns = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Resolves names after all other handlers, so that a retry resolves again, in any order of registration.</summary>
    public static void Install(HttpMessageHandlerBuilder builder)
    {
        var handlers = builder.AdditionalHandlers;
        var found = handlers.Where(static handler => handler.GetType().Assembly == typeof(ServiceEndpointResolver).Assembly).ToList();
        if (found.Count > 0)
        {
            found.ForEach(handler => handlers.Remove(handler));
            handlers.Add(ActivatorUtilities.CreateInstance<MemberHttpHandler>(builder.Services, found[0]));
            handlers.Add(found[0]);
        }
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (request.RequestUri is not { IsAbsoluteUri: true } url || !ServiceEndpointQuery.TryParse($"{url.Scheme}://{url.Authority}", out var query))
        {
            return await SendDirectlyAsync(request, cancellationToken).ConfigureAwait(false);
        }

        await early.WaitForMembersAsync(url, query, cancellationToken).ConfigureAwait(false);
        if (urls.Find(query) is { Count: > 0 } members)
        {
            return await SendToMemberAsync(request, url, members, cancellationToken).ConfigureAwait(false);
        }

        return query.IncludedSchemes.Count == 1 && await IsPlainHostAsync(url, cancellationToken).ConfigureAwait(false)
            ? await SendDirectlyAsync(request, cancellationToken).ConfigureAwait(false)
            : await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
    }

    private static Uri Move(Uri url, Uri server) => new UriBuilder(url) { Scheme = server.Scheme, Host = server.Host, Port = server.Port }.Uri;

    /// <summary>Whether resolving would leave the host and the port as they are, so that the request can skip the resolving handler.</summary>
    private async Task<bool> IsPlainHostAsync(Uri url, CancellationToken cancellationToken)
    {
        if (url.HostNameType is UriHostNameType.IPv4 or UriHostNameType.IPv6)
        {
            return true;
        }

        var source = await resolver.GetEndpointsAsync($"{url.Scheme}://{url.Authority}", cancellationToken).ConfigureAwait(false);
        if (source.Endpoints is not [{ EndPoint: DnsEndPoint only }])
        {
            return false;
        }

        return only.Host == url.Host && (only.Port == 0 || only.Port == url.Port);
    }

    /// <summary>Chooses members round-robin. A retry prefers a member that this request has not tried, and then the one that it tried longest ago.</summary>
    private async Task<HttpResponseMessage> SendToMemberAsync(HttpRequestMessage request, Uri url, List<Uri> members, CancellationToken cancellationToken)
    {
        Uri[] tried = request.Options.TryGetValue(Attempts, out var earlier) ? earlier : [];
        var turn = (int)(_turns.AddOrUpdate(url.Host, 0, static (_, count) => count + 1) % members.Count);
        var member = members.Skip(turn).Concat(members.Take(turn)).MinBy(one => Array.LastIndexOf(tried, one))!;
        request.Options.Set<Uri[]>(Attempts, [.. tried, member]);
        request.RequestUri = Move(url, member);
        try
        {
            return await SendDirectlyAsync(request, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            // A retry needs the name again, unless a redirect has led away from the member.
            if (request.RequestUri is { } last && last.Scheme == member.Scheme && last.Authority == member.Authority)
            {
                request.RequestUri = Move(last, url);
            }
        }
    }

    private async Task<HttpResponseMessage> SendDirectlyAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        using var afterResolving = new HttpMessageInvoker(resolving.InnerHandler!, disposeHandler: false);
        return await afterResolving.SendAsync(request, cancellationToken).ConfigureAwait(false);
    }
}
