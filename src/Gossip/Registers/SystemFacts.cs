using Gossip.Engine;
using Gossip.Runtime;

namespace Gossip.Registers;

/// <summary>Publishes the library's internal key-value pairs to all other nodes by gossip, alongside the user's tags and metadata.</summary>
internal sealed class SystemFacts(Pump pump, ViewFeed views, bool spreadsFacts = true) : ISystemFacts
{
    public bool SpreadsFacts => spreadsFacts;

    public ClusterView View => views.Current;

    public Task ChangeAfter(ClusterView seen) => views.ChangeAfter(seen);

    public Task SetAsync(string key, MetadataValue? value, CancellationToken cancellationToken) => pump.CallAsync(
        (engine, now) =>
        {
            engine.ChangeFacts(now, [new FactChange(FactKind.System, key, value)]);
            return true;
        },
        cancellationToken);
}
