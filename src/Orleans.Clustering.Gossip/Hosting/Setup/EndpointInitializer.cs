using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>The first hosted service. Its creation lets <see cref="SiloEndpoints"/> choose before Orleans creates <c>ILocalSiloDetails</c>.</summary>
/// <remarks>The choice reads the node's options, which may depend on that service. Autofac refuses to resolve it from within its own constructor.</remarks>
internal sealed class EndpointInitializer : IHostedService
{
    public EndpointInitializer(IOptions<EndpointOptions> endpoints) => _ = endpoints.Value;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
