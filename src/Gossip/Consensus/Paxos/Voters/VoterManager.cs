using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>Owns the parts that decide which nodes vote, and tells them of the members and of this node's own ability to vote. Pure.</summary>
internal sealed class VoterManager(PaxosContext context, VoterMonitor monitor, ReplicaRescue rescue)
{
    public VoterMonitor Monitor { get; } = monitor;

    public VoterHandover Handover { get; } = new(context, rescue);

    public StandbyReplica Standby { get; } = new(context);

    public ReplicaObserver Replicas { get; } = new();

    /// <summary>Whether this node checks the voters. The coordinator does so even after it has been replaced as a voter.</summary>
    public bool IsMonitoring => context.IsVoter || context.IsLeading;

    public bool NeedsPeriodicCheck => IsMonitoring || (Handover.HasBegun && !Handover.MayStop);

    /// <summary>Whether another voter has withdrawn its offer to vote, for example because it is about to stop.</summary>
    private bool HasVoterToReplace => context.Configuration?.Acceptors.Any(voter => context.AnnouncementOf(voter) is { OffersVote: false }) == true;

    public void OnPeers(Instant now)
    {
        if (HasVoterToReplace)
        {
            context.CheckBy(now);
        }

        Monitor.PruneResponses();
    }

    public void SetStorageFailed(Instant now, bool hasFailed)
    {
        context.Selection.HasStorageFailed = hasFailed;
        context.NextCheck = now;
    }

    public void OfferVote(Instant now, bool offers)
    {
        context.Selection.IsLeaving = !offers;
        context.NextCheck = now;
    }

    /// <summary>Checks whether this node votes with an outdated copy of its data directory. Returns the remedy if so, and otherwise null.</summary>
    public string? DetectOutdatedStorage()
    {
        Replicas.Update(context.Peers, context.Configuration);
        if (context.HasStorageFailed || ReplicaObserver.FindWitness(context.Peers.Values, context.Setup) is not { } witness)
        {
            return null;
        }

        context.Report(PaxosEventKind.StoreSuperseded, $"{witness}");
        return "another copy of this node's data directory has been used since. Move this node's directory away, and restart the node with an empty one. "
            + DataLossWarning.OfDirectory;
    }
}
