using System.Collections.Immutable;

namespace Gossip.Paxos;

/// <summary>Keeps the announcement that this node announces by gossip. Pure (no I/O or clocks).</summary>
internal sealed class LocalAnnouncement(PaxosContext context, Bootstrapper bootstrapper, ReplicaObserver replicaObserver, VoterHandover handover)
{
    private PaxosAnnouncement? _announcement;
    private VariableFields _announced;

    /// <summary>The announcement. The same instance is returned until its content changes.</summary>
    public PaxosAnnouncement Current
    {
        get
        {
            var voters = AnnouncesVoters ? context.Configuration : null;
            var fields = ReadVariableFields();
            if (_announcement is null || fields != _announced || !ReferenceEquals(_announcement.Configuration, voters))
            {
                _announced = fields;
                _announcement = Create(voters, fields);
            }

            return _announcement;
        }
    }

    /// <summary>A new node needs the list of voters to report what is wrong, and to recover. So other nodes announce it when the voters cannot.</summary>
    private bool AnnouncesVoters => context.IsVoter || bootstrapper.Loss.IsSuspected || AreAllVotersAway;

    private bool AreAllVotersAway => context.Setup.OffersVote && context.Configuration?.Acceptors.Any(MayAnnounce) == false;

    private bool MayAnnounce(AcceptorId voter) => context.Peers.GetValueOrDefault(voter.Node) is { IsPresent: true } peer && !peer.MayHaveLost(voter);

    private VariableFields ReadVariableFields()
    {
        // An acceptor that has left the register must not count towards its majority. Once the register is lost, the offer is for the successor.
        var offersVote = context.Selection.OffersVote && (!context.HasLeftRegister || bootstrapper.IsLost);
        return new VariableFields(
            context.HistoryId,
            offersVote,
            HasFailed: !offersVote && !context.Selection.HasWithdrawn,
            IsStopping: handover.HasBegun,
            context.IsDamaged,
            BootstrapList: bootstrapper.ActiveVote.OwnIndex >= 0 ? bootstrapper.ActiveVote.List!.Id : Guid.Empty,
            LostStorageEpoch: context.HasLostVoterStorage && !context.IsDamaged ? context.Configuration!.Epoch : 0,
            GoneEarlier: bootstrapper.Loss.IsSuspected ? bootstrapper.Evidence.Earlier.Witnessed : [],
            replicaObserver.Observations,
            context.Proposer.Lags);
    }

    private PaxosAnnouncement Create(Configuration? voters, in VariableFields fields) => new()
    {
        ReplicaId = context.Setup.Acceptor.ReplicaId,
        IsDurable = context.Setup.IsDurable,
        OffersVote = fields.OffersVote,
        IsStopping = fields.IsStopping,
        HasFailed = fields.HasFailed,
        IsDamaged = fields.IsDamaged,
        IsObserver = !context.Setup.OffersVote,
        RefusesLoss = context.Setup.RefusesLoss,
        Kernel = context.Setup.Kernel,
        Loopback = context.Setup.Bootstrap.Loopback?.Id ?? Guid.Empty,
        Zone = context.Setup.Zone,
        BootstrapList = fields.BootstrapList,
        InferredBootstrapList = context.FirstVote.InferredId,
        BootstrapIndex = bootstrapper.ActiveVote.OwnIndex,
        Expect = context.Setup.Bootstrap.Expected,
        HistoryId = fields.HistoryId,
        Configuration = voters,
        LostStorageEpoch = fields.LostStorageEpoch,
        GoneEarlier = fields.GoneEarlier,
        OpenCount = context.Setup.OpenCount,
        Generation = context.Setup.Self.Generation,
        ReplicaObservations = fields.Observations,
        Lags = fields.Lags,
    };

    /// <summary>The fields, other than the voters, whose change needs a new announcement. The arrays are compared by reference.</summary>
    private readonly record struct VariableFields(
        HistoryId HistoryId,
        bool OffersVote,
        bool HasFailed,
        bool IsStopping,
        bool IsDamaged,
        Guid BootstrapList,
        long LostStorageEpoch,
        ImmutableArray<AcceptorId> GoneEarlier,
        ImmutableArray<ReplicaObservation> Observations,
        ImmutableArray<VoterLag> Lags);
}
