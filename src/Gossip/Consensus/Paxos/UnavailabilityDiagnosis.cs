using System.Globalization;
using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>Explains why changes cannot be decided, for exception messages and status reports.</summary>
internal sealed class UnavailabilityDiagnosis(PaxosContext context, Bootstrapper bootstrapper)
{
    public const string WhyEmpty = "because its voters were lost, and no member had a copy. Restore a backup with `gossip store import FILE`. "
        + "To keep the data across restarts, put Table.DataDirectory on a persistent volume";

    /// <summary>Longer than a pod's restart in a rolling update, even if it pulls an image. Kubernetes waits as long for a lost machine.</summary>
    private static readonly TimeSpan LongAbsence = TimeSpan.FromMinutes(5);

    private Instant _newUntil = Instant.LongAgo;

    /// <summary>The cause and the remedy of the last failure of this node's storage.</summary>
    public string StorageTrouble { get; set; } = "";

    public static string DescribeUnlisted(PaxosSetup setup) =>
        $"the seeds must list all nodes, but do not list this one ({setup.Address}). Stop it, or have the platform list it. {KubernetesHints.Service}";

    /// <summary>Gets the state of a voter on another node as gossip shows it, and a description of its problem, if any.</summary>
    /// <param name="voter">The voter.</param>
    /// <param name="peer">Its node.</param>
    /// <param name="isNew">Whether the register has just been created, so that its voters have had no time to announce their replica ids.</param>
    public static VoterDiagnosis DiagnosePeer(AcceptorId voter, PaxosPeer? peer, bool isNew) => peer switch
    {
        null => new(TableVoterState.Missing, $"{voter.Node.DisplayName} is not running or unreachable"),
        { IsPresent: true, Announcement.IsDamaged: true } => new(TableVoterState.Lost, $"the storage of {peer} was damaged (see its log)"),
        { Announcement: { } announcement } when announcement.ReplicaId != voter.ReplicaId =>
            new(TableVoterState.Lost, $"{peer} restarted with different storage"),
        { IsPresent: true } when peer.HasNeverHad(voter) => new(TableVoterState.Lost, $"{peer} restarted without its data"),
        { Presence: PeerPresence.Left } => new(peer.Announcement is { IsDurable: false } ? TableVoterState.Lost : TableVoterState.Missing, $"{peer} has left"),
        { Presence: PeerPresence.Dead } => new(TableVoterState.Missing, $"{peer} is dead or unreachable"),
        { Announcement: null } when !isNew =>
            new(TableVoterState.Missing, $"{peer} has not opened its storage yet (see its log if this continues)") { HasOwnRemedy = true },
        { Announcement.OffersVote: false } => new(TableVoterState.Lost, $"{peer} does not vote (see its log)"),
        _ => VoterDiagnosis.Serving,
    };

    /// <summary>Records whether the register is new. It must run before the engine joins a register, because the acceptor then knows one.</summary>
    public void OnStarting(Instant now)
    {
        if (context.Setup is { Origin.HasInitialVoters: true, ReplacesDamagedStorage: false } && !context.Acceptor.KnowsRegister)
        {
            _newUntil = now + context.Setup.BootstrapTiming.NoticeTimeout;
        }
    }

    /// <summary>Describes what prevents this node's changes from being decided, and what to do.</summary>
    public string DescribeUnavailability(Instant now)
    {
        if (context.Configuration is not { } configuration)
        {
            return $"This node has not found the {context.Setup.Name} yet: {bootstrapper.ActiveVote.WaitReason}.";
        }

        if (context.IsBarred)
        {
            return DescribeOwnTrouble();
        }

        if (bootstrapper is { NeedsSuccessor: true, IsLeftToOperator: false })
        {
            return string.Create(
                CultureInfo.InvariantCulture,
                $"A majority of the {context.Setup.Name}'s voters ({string.Join(", ", configuration.Acceptors.Select(Describe))}) "
                + $"is permanently lost, so it needs a recovery: ")
                + $"{bootstrapper.WaitReason}.";
        }

        var voters = configuration.Acceptors.Select(voter => DiagnoseVoter(voter, now)).ToList();
        var troubles = voters.Where(static voter => voter.State != TableVoterState.Serving).Select(static voter => voter.Trouble).ToList();
        var need = string.Create(
            CultureInfo.InvariantCulture, $"For a quorum, {configuration.Majority} of {configuration.Acceptors.Length} voters must answer");
        var cause = troubles.Count == 0
            ? "none is known to be down. They may have just stopped, or be slow or unreachable. If this continues, run `gossip doctor`"
            : string.Join("; ", troubles);
        return HaveVotersStopped(configuration, voters)
            ? $"{need}; {cause}. {RecoveryAdvice.ForStoppedVoters(context.Setup.HasMinVoters)}"
            : $"{need} ({string.Join(", ", configuration.Acceptors.Select(Describe))}); {cause}.{DescribeRemedy(configuration, voters, now)}";
    }

    /// <summary>Describes a problem that this node can have while all voters serve. Empty if there is none.</summary>
    public string DescribeOwnTrouble() => context switch
    {
        { Selection.PlatformListState: not PlatformListState.Listed } =>
            $"This node has stopped voting and writing, because {DescribeUnlisted(context.Setup)}.",
        { IsStandby: true, HasStorageFailed: true } => $"This node cannot keep the second copy of the {context.Setup.Name}: {StorageTrouble}.",
        _ when bootstrapper.HasBegunEmpty => $"The {context.Setup.Name} has restarted empty, {WhyEmpty}. A restart of this node clears this warning.",
        { Listing.Problem: { } problem } => $"Lost voters cannot be removed automatically at the moment, because the list of all nodes is unusable: {problem}.",
        { Configuration: { } voters } when voters.Acceptors.Length < context.Setup.MinVoters =>
            $"The {context.Setup.Name} has fewer voters than Table.MinVoters, so one disk may have the only copy of the last writes. "
            + "Run three nodes with data directories, or remove that setting.",
        { Configuration.Acceptors.Length: < VoterPolicy.ThreeVoters, UsesDisks: true, Setup: { OffersVote: true, IsDurable: false, IsBeyondLoopback: true } } =>
            $"The {context.Setup.Name} stops if any voter fails, because only nodes with a data directory vote, and fewer than three have one. "
            + "Give this node a Table.DataDirectory. If it should not vote, set Table.Votes to false.",
        _ => "",
    };

    /// <summary>
    /// Describes the register that other members use, and the remedy. Returns null unless that register has a majority and this node's has none.
    /// </summary>
    public string? DescribeSupersedingRegister()
    {
        if (context.HistoryId.IsNone || context.IsQuorate)
        {
            return null;
        }

        var other = context.Peers.Values.FirstOrDefault(HasSupersedingRegister);
        return other is null
            ? null
            : $"{other} and others use a different {context.Setup.Name} ({other.Announcement!.HistoryId}), which "
                + $"has a majority. This node's ({context.HistoryId}) has none. {AdviseOnRival(other.Announcement.HistoryId)}";
    }

    /// <summary>Gets the state of a voter as this node sees it, and a description of its problem, if any.</summary>
    public VoterDiagnosis DiagnoseVoter(AcceptorId voter, Instant now)
    {
        if (voter == context.Setup.Acceptor)
        {
            return DiagnoseSelf(now);
        }

        if (voter.Node == context.Setup.Self.Id)
        {
            return new(TableVoterState.Lost, context.Setup.ReplacesDamagedStorage
                ? "this node's storage was damaged, so it needs a new copy from a majority (see its log)"
                : "this node restarted with different storage");
        }

        var peer = context.Peers.GetValueOrDefault(voter.Node);
        var announced = DiagnosePeer(voter, peer, isNew: now < _newUntil);
        if (announced.State == TableVoterState.Serving && IsSilent(voter, now))
        {
            return new(TableVoterState.Silent, $"{peer} is not responding");
        }

        return announced;
    }

    /// <summary>The side with the majority may have started on empty directories, so a node never advises giving up a copy on its disk unchecked.</summary>
    private string AdviseOnRival(HistoryId other)
    {
        if (context.Setup.DataDirectory is not { } path || context.Acceptor.CreateCheckpoint().Copy is null)
        {
            return DataLossWarning.BeginAnew;
        }

        var origin = other.Ordinal == 0 ? "Theirs started empty, as with unmounted volumes" : "Theirs was recovered without this node";
        return $"{origin}, so '{path}' may have the only copy of some data. Keep it, and check the others' mounts and Table.DataDirectory. "
            + "Then follow \"This silo has a different table\" in docs/orleans/recovery.md.";
    }

    /// <summary>An empty directory looks the same whether the earlier one is lost or only not mounted.</summary>
    private string AdviseOnMounts(Configuration voters)
    {
        var hasOtherDirectory = voters.Acceptors.Any(voter => context.Peers.GetValueOrDefault(voter.Node) is { Announcement.IsDurable: true } peer
            && peer.MayHaveLost(voter));

        // A node whose id comes from its directory is a stranger without it, so no voter is seen to have lost anything.
        var mayLackDirectory = context.HasLostVoterStorage || bootstrapper.IsLeftToOperator;
        if (!hasOtherDirectory && !(mayLackDirectory && context.Setup.IsDurable))
        {
            return "";
        }

        var own = context.Setup.DataDirectory is { } path ? $" This node uses '{path}'." : "";
        return $" Check that the volumes are mounted, and check Table.DataDirectory: each voter needs the directory that it last used.{own}";
    }

    private VoterDiagnosis DiagnoseSelf(Instant now) => context switch
    {
        { HasStorageFailed: true } => new(TableVoterState.Lost, StorageTrouble) { HasOwnRemedy = true },
        { IsBarred: true } => new(TableVoterState.Lost, DescribeUnlisted(context.Setup)),
        { HasLeftRegister: true } => new(TableVoterState.Lost, "this node has voted for a recovery that is not complete yet"),
        _ when IsSilent(context.Setup.Acceptor, now) => new(TableVoterState.Silent, "this node's disk is not responding"),
        _ => VoterDiagnosis.Serving,
    };

    private bool IsSilent(AcceptorId voter, Instant now) =>
        context.IsLeading && context.Proposer.Responses.IsSilent(voter, now, context.Setup.VoterTiming.SilenceTimeout);

    private bool HasSupersedingRegister(PaxosPeer peer)
    {
        if (peer is not { IsPresent: true, Announcement: { Configuration: { } configuration, HistoryId: var historyId } })
        {
            return false;
        }

        var isRival = historyId.Incarnation != context.HistoryId.Incarnation && historyId.Ordinal >= context.HistoryId.Ordinal;
        return isRival && QuorumLoss.IsQuorate(configuration, historyId, self: default, context.Peers);
    }

    private string DescribeRemedy(Configuration configuration, List<VoterDiagnosis> voters, Instant now)
    {
        if (IsLeftBehind(configuration, voters))
        {
            return $" The table works, but no running voter has the {context.Setup.Name}'s data. Start each voter that still has its data directory. "
                + "If there is none, stop all nodes, start them with empty data directories, and restore a backup with `gossip store import FILE`.";
        }

        if (RecoveryAdvice.ForVoters(voters, context.Setup.Name) is { } advice)
        {
            return $"{AdviseOnMounts(configuration)}{context.Setup.MissingVotersHint}{DescribeListOutlook(configuration)} {advice}";
        }

        var absent = configuration.Acceptors.Where(IsAbsent).ToList();
        if (absent.Count == 0)
        {
            return "";
        }

        return absent.Exists(voter => context.Selection.GetAbsence(voter, now) >= LongAbsence)
            ? $" Restart the missing voter, or add a node to replace it. {AdviseOnRemoval(configuration)}"
            : " Unless the missing voter is restarting, start it, or add a node to replace it.";

        bool IsAbsent(AcceptorId voter) => DiagnoseVoter(voter, now).State == TableVoterState.Missing && !context.IsPresent(voter.Node);
    }

    private string AdviseOnRemoval(Configuration voters)
    {
        var cost = voters.Acceptors.Length > VoterPolicy.ThreeVoters ? "That leaves fewer voters"
            : context.UsesDisks ? "That leaves at most two voters, and the failure of either then stops all writes"
            : "That leaves one voter, whose failure then stops all writes";
        return $"To continue without it, run `gossip table remove` or call {nameof(GossipNode)}.{nameof(GossipNode.RemoveVoterAsync)}. {cost}.";
    }

    /// <summary>Whether all missing voters have shut down, and have kept their votes on their disks.</summary>
    private bool HaveVotersStopped(Configuration configuration, List<VoterDiagnosis> voters) =>
        voters.TrueForAll(static voter => voter.State != TableVoterState.Lost)
        && !RecoveryAdvice.MayHaveMajority(voters)
        && configuration.Acceptors.Zip(voters).All(voter => voter.Second.State == TableVoterState.Serving || HasLeft(voter.First));

    private bool HasLeft(AcceptorId voter) => context.Peers.GetValueOrDefault(voter.Node) is { Presence: PeerPresence.Left };

    /// <summary>
    /// Whether the lock store's voters have a new table, but do not know that they had a lock store. No recovery can help, because it finds no copy.
    /// </summary>
    private bool IsLeftBehind(Configuration configuration, List<VoterDiagnosis> voters)
    {
        var mayHaveCopy = context.Acceptor.CreateCheckpoint().Copy is not null
            || voters.Exists(static voter => voter.State == TableVoterState.Serving || voter.HasOwnRemedy);
        return !mayHaveCopy && configuration.Acceptors.Any(VotesOnNewTable);

        bool VotesOnNewTable(AcceptorId voter) => context.Peers.GetValueOrDefault(voter.Node) is { IsPresent: true, TableAnnouncement: { } table } peer
            && peer.HasNeverHad(voter)
            && table.Configuration?.Contains(new AcceptorId(peer.Id, table.ReplicaId)) == true;
    }

    private string DescribeListOutlook(Configuration voters)
    {
        if (context.Listing is not { } list || !voters.Acceptors.Any(UnlistedVoters.MayBeGivenUp))
        {
            return "";
        }

        var outlook = list.Trouble is { } trouble ? $", but {trouble}" : " soon";
        return $" Voters that are missing from the list of all nodes will be removed{outlook}.";
    }

    private string Describe(AcceptorId voter) => voter.Node == context.Setup.Self.Id
        ? PaxosPeer.Describe(voter.Node, context.Setup.Address)
        : context.Peers.GetValueOrDefault(voter.Node)?.ToString() ?? voter.Node.DisplayName;
}
