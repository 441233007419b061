using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Gossip.Hosting;

/// <summary>A subscription whose handler is resolved from dependency injection.</summary>
internal delegate Task<IAsyncDisposable> ScopedSubscriber(GossipTopics topics, IServiceScopeFactory scopes, CancellationToken cancellationToken);

/// <summary>
/// Keeps the subscriptions of injected subscribers. They begin after all hosted services have started, and end before any stops. So the node or silo runs
/// at both times, in whichever order the services were registered. A silo begins them earlier, so that it misses nothing while it serves.
/// </summary>
internal sealed class SubscriberService(IServiceProvider services) : IHostedLifecycleService
{
    private Task<IAsyncDisposable>[] _subscriptions = [];

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        var (topics, scopes) = (services.GetRequiredService<GossipNode>().Topics, services.GetRequiredService<IServiceScopeFactory>());
        if (_subscriptions is [])
        {
            _subscriptions = [.. services.GetServices<ScopedSubscriber>().Select(subscribe => subscribe(topics, scopes, cancellationToken))];
        }

        return Task.WhenAll(_subscriptions);
    }

    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        var ending = Task.WhenAll(Interlocked.Exchange(ref _subscriptions, [])
            .Where(static subscription => subscription.IsCompletedSuccessfully)
            .Select(static subscription => subscription.Result.DisposeAsync().AsTask()));

        // The wait is limited, because a handler may wait for its token, which only the node's stop cancels.
        var limit = services.GetRequiredService<IOptions<GossipOptions>>().Value.StopTimeout;
        await ending.WaitAsync(limit, TimeProvider.System, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
