using Gossip;
using Gossip.Runtime;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>Makes one attempt to start a client's node, and lets Orleans' retry filter decide about each failure that may pass.</summary>
/// <remarks>
/// Orleans' default filter retries only Orleans' exceptions, so it gets the failure inside one. An application's own filter gets the failure itself.
/// </remarks>
internal sealed partial class ClientStartup(
    GossipNode node, ClientNode client, IOptions<GossipClusteringOptions> options, IServiceProvider services, SafeLogger<ClientStartup> logger)
{
    private bool HasDefaultFilter => services.GetService<IClientConnectionRetryFilter>()?.GetType().Name == "LinearBackoffClientConnectionRetryFilter";

    /// <exception cref="SiloUnavailableException">The attempt has failed, and a later one may succeed. The inner exception has the cause.</exception>
    public async Task AttemptAsync(CancellationToken cancellationToken)
    {
        try
        {
            await StartAndResolveAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (SeedUnresolvableException e) when (HasDefaultFilter)
        {
            throw new SiloUnavailableException(e.Message, e); // the node itself logs its seeds
        }
        catch (GossipOptionsException e) when (HasDefaultFilter && node.State == GossipNodeState.Created)
        {
            // The options were valid when the node was created, so a certificate has become unreadable since, as during a rotation.
            LogFailed(e.Message);
            throw new SiloUnavailableException(e.Message, e);
        }
    }

    private async Task StartAndResolveAsync(CancellationToken cancellationToken)
    {
        await client.StartAsync(cancellationToken).ConfigureAwait(false);
        if (options.Value.ClientSeedsMustResolve && node.View.Members.Length == 1)
        {
            var results = await node.JoinAsync(options.Value.Seeds, cancellationToken).ConfigureAwait(false);
            if (results.Count > 0 && results.All(static seed => seed.Failure == JoinFailure.Unresolvable))
            {
                throw results[0].Error!;
            }
        }
    }

    [LoggerMessage(EventId = 108, Level = LogLevel.Warning,
        Message = "The client's gossip node could not start. Orleans retries as its connection retry filter allows. {Reason}")]
    private partial void LogFailed(string reason);
}
