using Gossip;
using Gossip.Operations;

namespace Orleans.Streaming.Gossip;

/// <summary>Passes the requests about waiting events to this silo's providers.</summary>
internal sealed class BacklogService(GossipNode node, IEnumerable<StreamDelivery> deliveries) : ILifecycleParticipant<ISiloLifecycle>
{
    public void Participate(ISiloLifecycle lifecycle) => node.BacklogRequests.Serve(AnswerAsync); // for as long as the node runs

    private async Task<BacklogReply> AnswerAsync(BacklogRequest request, string sender, CancellationToken cancellationToken)
    {
        var named = deliveries.Where(delivery => request.Provider is null || request.Provider == delivery.Provider);
        var replies = await Task.WhenAll(named.Select(delivery => delivery.AnswerAsync(request, sender, cancellationToken))).ConfigureAwait(false);
        return BacklogReply.Join(replies, request.Limit);
    }
}
