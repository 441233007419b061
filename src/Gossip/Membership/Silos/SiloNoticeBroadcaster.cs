using System.Collections.Concurrent;
using Gossip.Runtime;
using Gossip.Wire;

namespace Gossip.Silos;

/// <summary>A silo's announcement that it begins to serve, or stops. <paramref name="Subscriptions"/> is the version of its subscriptions to topics.</summary>
[WireMessage]
internal sealed partial record SiloNotice([Field(1)] NodeInstance Silo, [Field(2)] bool IsStopping, [Field(3)] ulong Subscriptions);

/// <summary>Sends a notice to a node. Completes when the node has taken it, or has failed to.</summary>
internal delegate Task NoticeSender(NodeInstance to, SiloNotice notice, CancellationToken cancellationToken);

/// <summary>
/// Tells all members, and through them their clients, before this silo begins to serve or stops. Gossip and Orleans' membership would tell them only
/// afterwards, and a message in between would miss a serving silo, or wait for a stopped one.
/// </summary>
internal sealed class SiloNoticeBroadcaster(INodeContext node, SiloDirectory directory, ISubscriptionExchange subscriptions, NoticeSender send)
{
    /// <summary>The silos whose tags this client has requested. Each member forwards a notice, and one request is enough.</summary>
    private readonly ConcurrentDictionary<NodeInstance, bool> _requested = new();

    public Task GiveAsync(bool isStopping, CancellationToken cancellationToken)
    {
        var notice = new SiloNotice(node.Self, isStopping, isStopping ? 0 : subscriptions.OwnVersion);
        var members = node.View.Present
            .Where(static member => !member.IsLocal)
            .Select(static member => member.Instance);
        directory.TakeNotice(notice);
        return Task.WhenAll(SendToClientsAsync(notice, cancellationToken), SendAsync(members, notice, cancellationToken));
    }

    /// <summary>Applies another silo's notice. Completes when this node and its clients route messages accordingly.</summary>
    public async Task TakeAsync(SiloNotice notice, NodeInstance sender, CancellationToken cancellationToken)
    {
        if (!notice.IsStopping && !HasTagsOf(node.View, notice.Silo))
        {
            await WaitForTagsAsync(notice.Silo, sender, cancellationToken).ConfigureAwait(false);
        }

        directory.TakeNotice(notice);
        await Task.WhenAll(SendToClientsAsync(notice, cancellationToken), subscriptions.LearnAsync(notice.Silo, notice.Subscriptions)).ConfigureAwait(false);
    }

    private static bool HasTagsOf(ClusterView view, NodeInstance silo) =>
        view.Find(silo.Id) is { IsPresent: true, AwaitsMetadata: false } member && member.Instance == silo;

    /// <summary>A client would get the tags only with its next poll. It asks the sender, which forwards a notice only when it has them.</summary>
    private async Task WaitForTagsAsync(NodeInstance silo, NodeInstance sender, CancellationToken cancellationToken)
    {
        var isClient = !node.SpreadsMetadata;
        if (isClient && HasTagsOf(node.View, sender) && _requested.TryAdd(silo, true))
        {
            node.RequestViewFrom(sender);
        }

        try
        {
            await node.Views.WaitForAsync(view => HasTagsOf(view, silo), cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _requested.TryRemove(silo, out _);
        }
    }

    /// <summary>Each member tells all its clients. A client's contact alone is not enough: it may be stopping, and a new client has none yet.</summary>
    /// <remarks>A client that has vanished would hold up each notice until its timeout.</remarks>
    private Task SendToClientsAsync(SiloNotice notice, CancellationToken cancellationToken) =>
        SendAsync(node.ClientDirectory.ListResponsive(), notice, cancellationToken);

    private async Task SendAsync(IEnumerable<NodeInstance> nodes, SiloNotice notice, CancellationToken cancellationToken) =>
        await Task.WhenAll(nodes.Select(to => send(to, notice, cancellationToken))).ConfigureAwait(false);
}
