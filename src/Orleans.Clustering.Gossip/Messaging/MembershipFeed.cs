using Gossip;
using Gossip.Runtime;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Clustering.Gossip;

/// <summary>Gives Orleans' membership to the node, which sends the application's messages by it.</summary>
internal sealed class MembershipFeed(GossipNode node, IServiceProvider services, SafeLogger<MembershipFeed> logger) : SiloBackgroundTask(node, logger)
{
    public static void Give(GossipNode node, IEnumerable<(SiloAddress Address, SiloStatus Status)> silos) => node.Messages.HostLink.Follow(
        silos.ToDictionary(static silo => SiloRow.KeyOf(silo.Address), static silo => StateOf(silo.Status), StringComparer.Ordinal));

    /// <summary>Runs longer than the silo is active, because startup tasks and deactivating grains send too.</summary>
    public override void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(nameof(MembershipFeed), ServiceLifecycleStage.RuntimeServices, this);

    protected override async Task RunAsync()
    {
        try
        {
            var updates = services.GetRequiredService<IClusterMembershipService>().MembershipUpdates;
            await foreach (var snapshot in updates.WithCancellation(Stopping).ConfigureAwait(false))
            {
                Give(Node, snapshot.Members.Values.Select(static silo => (silo.SiloAddress, silo.Status)));
            }
        }
        finally
        {
            Give(Node, []); // the node outlives the silo, and would never learn of another death
        }
    }

    private static MessageHostState StateOf(SiloStatus status) => status switch
    {
        SiloStatus.Active => MessageHostState.Active,
        SiloStatus.ShuttingDown or SiloStatus.Stopping => MessageHostState.Stopping,
        SiloStatus.Dead => MessageHostState.Dead,
        _ => MessageHostState.Joining,
    };
}
