using Gossip;
using Gossip.Silos;
using Microsoft.Extensions.DependencyInjection;
using Member = Gossip.ClusterMember;

namespace Orleans.Clustering.Gossip;

/// <summary>Turns the calls of <see cref="GossipSilos"/> into commands, and their replies into public results and exceptions.</summary>
internal sealed class SiloAdminClient(GossipNode node, IServiceProvider services)
{
    private CordonPropagation Propagation => services.GetRequiredService<CordonPropagation>();

    public async Task SetCordonAsync(SiloAddress silo, bool isCordoned, CancellationToken cancellationToken)
    {
        var member = Find(silo);
        try
        {
            await ClientFor(member).GiveAsync(isCordoned ? SiloCommandKind.Cordon : SiloCommandKind.Uncordon, cancellationToken).ConfigureAwait(false);
        }
        catch (SiloCommandException e)
        {
            throw new GossipClusteringException(e.Message, e.InnerException);
        }

        await Propagation.WaitAsync(member.Id, isCordoned, cancellationToken).ConfigureAwait(false); // the silo waits only until other silos see it
    }

    public async Task<MigrationReport> DrainAsync(SiloAddress silo, IProgress<MigrationReport>? progress, CancellationToken cancellationToken)
    {
        var member = Find(silo);
        var result = await RunAsync(member, JobKind.Drain, reply => progress?.Report(ToReport(reply)), cancellationToken).ConfigureAwait(false);
        await Propagation.WaitAsync(member.Id, isCordoned: true, cancellationToken).ConfigureAwait(false);
        progress?.Report(result);
        return result;
    }

    public async Task<MigrationReport> MigrateMisplacedAsync(CancellationToken cancellationToken)
    {
        var silos = node.Messages.HostLink.Silos.Where(static member => SiloMetadata.AddressOf(member) is not null && !SiloMetadata.IsStopping(member));
        var results = await Task.WhenAll(silos.Select(silo => RunAsync(silo, JobKind.MisplacedGrains, null, cancellationToken))).ConfigureAwait(false);
        if (results.Length == 0)
        {
            throw new GossipClusteringException("No grains were migrated, because gossip has not found any silo. See the gossip health check for the cause.");
        }

        var stayed = results.SelectMany(static result => result.Stayed).ToArray();
        var deactivated = results.SelectMany(static result => result.Deactivated).ToArray();
        return new MigrationReport(results.Sum(static result => result.Moved), Waiting: 0, stayed) { Deactivated = deactivated };
    }

    private static MigrationReport ToReport(SiloCommandReply reply) =>
        new(reply.Moved, reply.Waiting, Array.ConvertAll(reply.Stayed ?? [], ToStayed))
        {
            Deactivated = Array.ConvertAll(reply.Deactivated ?? [], ToDeactivated),
        };

    private static DeactivatedGrains ToDeactivated(GrainRow row)
    {
        var cause = Enum.TryParse<DeactivationCause>(row.Reason, out var known) ? known : DeactivationCause.MigrationFailed;
        return new DeactivatedGrains(row.GrainClass, row.Count, row.Example, cause, row.Explanation);
    }

    private static StayedGrains ToStayed(GrainRow row) =>
        new(row.GrainClass, row.Count, row.Example, Enum.TryParse<StayReason>(row.Reason, out var reason) ? reason : StayReason.NoOtherSilo, row.Explanation);

    private async Task<MigrationReport> RunAsync(Member silo, JobKind job, Action<SiloCommandReply>? onProgress, CancellationToken cancellationToken)
    {
        try
        {
            return ToReport(await ClientFor(silo).RunAsync(job, onProgress, cancellationToken).ConfigureAwait(false));
        }
        catch (SiloCommandException e)
        {
            throw new GossipClusteringException(e.Message, e.InnerException);
        }
    }

    private SiloCommandClient ClientFor(Member silo) => silo.IsLocal && services.GetService<SiloCommandHandler>() is { } handler
        ? new SiloCommandClient(node, silo) { LocalHandler = handler.ExecuteAsync }
        : new SiloCommandClient(node, silo);

    private Member Find(SiloAddress silo) => node.Messages.HostLink.Silos.FirstOrDefault(member => silo.Equals(SiloAddressMetadata.SiloOf(member)))
        ?? throw new GossipClusteringException(
            $"Silo {SiloRow.KeyOf(silo)} is unknown to this node. Check that it is active and runs gossip. A restarted silo has a new address.");
}
