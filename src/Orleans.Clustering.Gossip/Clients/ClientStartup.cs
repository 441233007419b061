using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>Makes one attempt to start a client's node, and lets Orleans' retry filter decide about each failure that may pass.</summary>
/// <remarks>
/// Orleans' default filter retries only Orleans' exceptions, so a failure is wrapped in one. A filter of the application may instead expect the exceptions of
/// this library. So the filter first sees the failure itself, and gets no wrapper if it retries that.
/// </remarks>
internal sealed partial class ClientStartup(
    GossipNode node, ClientNode client, IOptions<GossipClusteringOptions> options, IServiceProvider services, ILogger<ClientStartup> logger)
{
    private FailureForm _form;

    private enum FailureForm
    {
        Undecided,
        Plain,
        Wrapped,
    }

    private IClientConnectionRetryFilter? Filter => services.GetService<IClientConnectionRetryFilter>();

    /// <exception cref="SiloUnavailableException">The attempt has failed, and a later one may succeed. The inner exception has the cause.</exception>
    public async Task AttemptAsync(CancellationToken cancellationToken)
    {
        try
        {
            await StartAndResolveAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (GossipException e) when (_form != FailureForm.Plain && MayPass(e) && Filter is { } filter)
        {
            if (e is not SeedUnresolvableException)
            {
                LogFailed(e.Message); // the node itself logs its seeds
            }

            if (_form == FailureForm.Undecided)
            {
                var retries = await filter.ShouldRetryConnectionAttempt(e, cancellationToken).ConfigureAwait(false);
                _form = retries ? FailureForm.Plain : FailureForm.Wrapped;
            }

            if (_form == FailureForm.Wrapped)
            {
                throw new SiloUnavailableException(e.Message, e);
            }

            await StartAndResolveAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>A node that has opened nothing can start again, for example when its port is free or its certificate is mounted.</summary>
    private bool MayPass(GossipException error) => error is SeedUnresolvableException || node.State == GossipNodeState.Created;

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
