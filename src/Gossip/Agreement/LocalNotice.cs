namespace Gossip.Agreement;

/// <summary>Keeps the notice that this node announces by gossip. Pure (no I/O or clocks).</summary>
internal sealed class LocalNotice(AgreementContext context, Bootstrapper bootstrapper, ReplicaObserver replicaObserver, VoterHandover handover)
{
    private AgreementNotice? _notice;

    /// <summary>Whether no voter can announce the voters, which a new node needs to say what is wrong, and to recover the register.</summary>
    private bool AreAllVotersAway => context.Setup.OffersVote && context.Configuration?.Acceptors.Any(MayAnnounce) == false;

    /// <summary>The notice. The same instance is returned until its content changes.</summary>
    public AgreementNotice Current
    {
        get
        {
            var configuration = context.IsVoter || bootstrapper.Loss.IsSuspected || AreAllVotersAway ? context.Configuration : null;
            var bootstrapList = bootstrapper.ActiveVote.OwnIndex >= 0 ? bootstrapper.ActiveVote.List!.Id : Guid.Empty;
            var offersVote = context.Selection.OffersVote && !(context.HasLeftRegister && !bootstrapper.IsLost);
            var hasFailed = !offersVote && !context.Selection.HasWithdrawn;
            var lostStorageEpoch = context.HasLostVoterStorage && !context.IsDamaged ? context.Configuration!.Epoch : 0;
            var goneEarlier = bootstrapper.Loss.IsSuspected ? bootstrapper.Evidence.Earlier.Witnessed : [];
            var isUnchanged = _notice is { } reported && reported.HistoryId == context.HistoryId && ReferenceEquals(reported.Configuration, configuration)
                && reported.OffersVote == offersVote && reported.BootstrapList == bootstrapList && reported.LostStorageEpoch == lostStorageEpoch
                && reported.HasFailed == hasFailed && reported.IsDamaged == context.IsDamaged && reported.ReplicaObservations == replicaObserver.Observations
                && reported.GoneEarlier == goneEarlier && reported.IsStopping == handover.HasBegun;
            return isUnchanged ? _notice! : _notice = new AgreementNotice
            {
                ReplicaId = context.Setup.Acceptor.ReplicaId,
                IsDurable = context.Setup.IsDurable,
                OffersVote = offersVote,
                IsStopping = handover.HasBegun,
                HasFailed = hasFailed,
                IsDamaged = context.IsDamaged,
                IsObserver = !context.Setup.OffersVote,
                Loopback = context.Setup.Bootstrap.Loopback?.Id ?? Guid.Empty,
                Zone = context.Setup.Zone,
                BootstrapList = bootstrapList,
                InferredBootstrapList = context.FirstVote.InferredId,
                BootstrapIndex = bootstrapper.ActiveVote.OwnIndex,
                Expect = context.Setup.Bootstrap.Expected,
                ExpectOf = context.Setup.Bootstrap.MaxNodes,
                HistoryId = context.HistoryId,
                Configuration = configuration,
                LostStorageEpoch = lostStorageEpoch,
                GoneEarlier = goneEarlier,
                OpenCount = context.Setup.OpenCount,
                Generation = context.Setup.Self.Generation,
                ReplicaObservations = replicaObserver.Observations,
            };
        }
    }

    private bool MayAnnounce(AcceptorId voter) => context.Peers.GetValueOrDefault(voter.Node) is { IsPresent: true } peer && !peer.MayHaveLost(voter);
}
