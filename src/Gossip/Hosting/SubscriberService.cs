using Gossip.Topics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Gossip.Hosting;

/// <summary>A subscription whose handler is resolved from dependency injection.</summary>
/// <param name="Interest">The subscription as other members know it.</param>
/// <param name="SubscribeAsync">Begins the subscription.</param>
internal sealed record ScopedSubscriber(Interest Interest, Func<GossipTopics, IServiceScopeFactory, CancellationToken, Task<IAsyncDisposable>> SubscribeAsync);

/// <summary>
/// Keeps the subscriptions of injected subscribers. They begin after all hosted services have started, and end before any stops. So the node or silo runs
/// at both times, in whichever order the services were registered. A silo begins them earlier, so that it misses nothing while it serves.
/// </summary>
internal sealed class SubscriberService(IServiceProvider services) : IHostedLifecycleService
{
    private readonly List<ScopedSubscriber> _waiting = [.. services.GetServices<ScopedSubscriber>()];
    private Task<IAsyncDisposable>[] _subscriptions = [];

    private GossipTopics Topics => services.GetRequiredService<GossipNode>().Topics;

    /// <summary>
    /// Begins the subscriptions of a silo that is about to serve. A handler may need a hosted service that starts later, so a queue group's work stays with
    /// its other members until then. A group without other members is joined at once, because the silo's startup tasks may publish to it.
    /// </summary>
    public async Task BeforeServingAsync(CancellationToken cancellationToken)
    {
        List<ScopedSubscriber> due = [];
        foreach (var subscriber in _waiting)
        {
            if (subscriber.Interest.Group is null || !await Topics.HasOtherMemberAsync(subscriber.Interest, cancellationToken).ConfigureAwait(false))
            {
                due.Add(subscriber);
            }
        }

        await BeginAsync(due, cancellationToken).ConfigureAwait(false);
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => BeginAsync([.. _waiting], cancellationToken);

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

    private async Task BeginAsync(List<ScopedSubscriber> due, CancellationToken cancellationToken)
    {
        var scopes = services.GetRequiredService<IServiceScopeFactory>();
        _waiting.RemoveAll(due.Contains);
        _subscriptions = [.. _subscriptions, .. due.Select(subscriber => subscriber.SubscribeAsync(Topics, scopes, cancellationToken))];
        await Task.WhenAll(_subscriptions).ConfigureAwait(false);
    }
}
