using Gossip.Paxos;

namespace Gossip.PaxosHost;

/// <summary>Derives the status of a register from gossip, for a node that has not opened the register and so has no engine to ask.</summary>
internal static class AnnouncedStatus
{
    /// <summary>Reads the status. Returns null if no present member has the register, or its voters are still opening it.</summary>
    /// <param name="role">The register.</param>
    /// <param name="view">The members.</param>
    /// <param name="expected">The voters of the table. They become the first voters of a new register.</param>
    public static TableStatus? Read(RegisterRole role, ClusterView view, Configuration? expected)
    {
        var peers = new PeerDirectory(role.Keys).Read(view).ToDictionary(static peer => peer.Id);
        var newest = peers.Values
            .Where(static peer => peer is { IsPresent: true, Announcement.HistoryId.IsNone: false })
            .MaxBy(static peer => peer.Announcement!.HistoryId.Ordinal);
        if (newest is not { Announcement.HistoryId.Incarnation: var incarnation })
        {
            return null;
        }

        // Only voters announce the list of voters, so the last announcement of a dead one counts too.
        var configuration = peers.Values.Select(static peer => peer.Announcement).Where(announcement => announcement?.HistoryId.Incarnation == incarnation)
            .Select(static announcement => announcement!.Configuration).MaxBy(static voters => voters?.Epoch);
        if (configuration is null && expected?.Acceptors.Any(IsStillOpening) == true)
        {
            return null;
        }

        var diagnosed = (configuration?.Acceptors ?? []).Select(voter =>
        {
            var peer = peers.GetValueOrDefault(voter.Node);
            var isInFirstRun = peer?.TableAnnouncement is { OpenCount: <= 1 } table && table.ReplicaId == voter.ReplicaId;
            var isNew = configuration!.Epoch == RegisterOrigin.FirstEpoch && isInFirstRun;
            var diagnosis = voter.Node == view.Local.Id
                ? new VoterDiagnosis(TableVoterState.Missing, "")
                : UnavailabilityDiagnosis.DiagnosePeer(voter, peer, isNew);
            return (Voter: TableStatusReport.Describe(voter, peer, diagnosis.State), Diagnosis: diagnosis);
        }).ToList();
        var status = new TableStatus
        {
            Incarnation = incarnation,
            Epoch = configuration?.Epoch ?? 0,
            Voters = [.. diagnosed.Select(static each => each.Voter)],
            KnownVersion = null,
            Diagnosis = Describe(diagnosed.ConvertAll(static each => each.Diagnosis), role.Name),
        };
        return TableStatusReport.WithLags(status, configuration?.Acceptors ?? [], peers.Values, own: null);

        bool IsStillOpening(AcceptorId voter) =>
            peers.GetValueOrDefault(voter.Node) is { IsPresent: true } peer && peer.Announcement?.HistoryId.Incarnation != incarnation;
    }

    private static string Describe(List<VoterDiagnosis> voters, string register)
    {
        var troubles = voters.Where(static voter => voter.Trouble.Length > 0).Select(static voter => $"{voter.Trouble}.");
        var cause = voters.Count == 0 ? "No reachable member is a voter." : string.Join(' ', troubles);
        return RecoveryAdvice.ForVoters(voters, register) is { } advice ? $"{cause} {advice}" : cause;
    }
}
