using Gossip;
using Gossip.Silos;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>Waits until gossip has spread a cordon or its end, so that the next placement after an order obeys it.</summary>
internal sealed class CordonPropagation(GossipNode node, IOptions<GossipPlacementOptions> options)
{
    private TimeSpan Limit => options.Value.ConfirmationTimeout;

    /// <summary>Waits until this node sees a silo's state. Returns false if the time is up first.</summary>
    public async Task<bool> WaitAsync(NodeId silo, bool isCordoned, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Limit);
        Task seeing = node.WaitForViewAsync(view => view.Find(silo) is { } member && SiloMetadata.IsCordoned(member) == isCordoned, limit.Token);
        await seeing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return seeing.IsCompletedSuccessfully;
    }

    /// <summary>Waits until the other silos see the state of this one. Returns the addresses of those that have not confirmed it. Never throws.</summary>
    public async Task<List<string>> FindUnawareAsync(SiloCommand question, CancellationToken cancellationToken)
    {
        var others = node.Messages.HostLink.Silos
            .Where(static member => !member.IsLocal && SiloMetadata.AddressOf(member) is not null && !SiloMetadata.IsStopping(member))
            .ToList();
        var questions = others.ConvertAll<Task>(silo => new SiloCommandClient(node, silo) { Timeout = Limit }.GiveAsync(question, cancellationToken));
        await Task.WhenAll(questions).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return [.. others.Where((_, index) => !questions[index].IsCompletedSuccessfully).Select(static silo => SiloMetadata.AddressOf(silo)!)];
    }
}
