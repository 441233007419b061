using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.ServiceDiscovery;

namespace Gossip.ServiceDiscovery;

/// <summary>Resolves a host name to the members with that tag. If there are none, the next provider gets its turn, so other hosts work as before.</summary>
internal sealed class MemberEndpointProviderFactory(MemberUrls urls) : IServiceEndpointProviderFactory
{
    public bool TryCreateProvider(ServiceEndpointQuery query, [NotNullWhen(true)] out IServiceEndpointProvider? provider)
    {
        provider = query.EndpointName is null ? new MemberEndpointProvider(urls, query) : null;
        return provider is not null;
    }

    private sealed class MemberEndpointProvider(MemberUrls urls, ServiceEndpointQuery query) : IServiceEndpointProvider
    {
        public ValueTask PopulateAsync(IServiceEndpointBuilder endpoints, CancellationToken cancellationToken)
        {
            endpoints.AddChangeToken(urls.ChangeToken);
            foreach (var url in urls.Find(query))
            {
                var endpoint = ServiceEndpoint.Create(new UriEndPoint(url));
                endpoint.Features.Set<IServiceEndpointProvider>(this);
                endpoints.Endpoints.Add(endpoint);
            }

            return ValueTask.CompletedTask;
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;

        public override string ToString() => "Gossip";
    }
}
