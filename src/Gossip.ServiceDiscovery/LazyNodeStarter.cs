using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.ServiceDiscovery;

namespace Gossip.ServiceDiscovery;

/// <summary>Starts the node for a request that is sent before the host has started. Thread-safe.</summary>
internal sealed class LazyNodeStarter(GossipNode node, MemberUrls urls, IHostApplicationLifetime? host = null)
{
    /// <summary>Tags and URLs can arrive a moment after the join. All requests share this wait, because a name may be no tag at all.</summary>
    private readonly Lazy<Task> _grace = new(() => Task.Delay(TimeSpan.FromSeconds(3), node.Time, CancellationToken.None));

    public async Task WaitForMembersAsync(Uri url, ServiceEndpointQuery query, CancellationToken cancellationToken)
    {
        var isHostStarting = host is { ApplicationStarted.IsCancellationRequested: false };
        if (!isHostStarting || !MayNameTag(url))
        {
            return;
        }

        // A start that is under way is not awaited: the request may come from its seed provider.
        if (node.State == GossipNodeState.Created)
        {
            await node.EnsureStartedAsync(cancellationToken).ConfigureAwait(false);
        }

        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await Task.WhenAny(UntilOfferedAsync(query, waiting.Token), _grace.Value).ConfigureAwait(false);
        await waiting.CancelAsync().ConfigureAwait(false);
    }

    private static bool MayNameTag(Uri url) => !url.IsLoopback && !url.Host.AsSpan().ContainsAny('.', ':');

    private async Task UntilOfferedAsync(ServiceEndpointQuery query, CancellationToken cancellationToken)
    {
        await foreach (var _ in node.WatchAsync(cancellationToken).ConfigureAwait(false))
        {
            if (urls.Find(query).Count > 0)
            {
                return;
            }
        }
    }
}
