using System.Globalization;

namespace Gossip.Agreement;

/// <summary>Explains why changes cannot be decided, for exception messages and status reports.</summary>
internal sealed class Diagnosis(AgreementContext context, Creation creation)
{
    public const string WhyEmpty = "because its voters were lost, and no member had a copy. Restore a backup of the store with `gossip store import FILE`. "
        + "With Table.DataDirectory on a volume, the data outlives the processes";

    private long _newUntil = long.MinValue;

    /// <summary>The cause and the remedy of the last failure of this node's store.</summary>
    public string StoreTrouble { get; set; } = "";

    /// <summary>Says how an operator recovers a register. One command covers the table and the lock store.</summary>
    public static string AdviseRecovery(string register) =>
        $"recover the {register} with `gossip table recover`, or with {nameof(GossipNode)}.{nameof(GossipNode.RecoverAsync)} on a node that votes";

    public static string AdviseOnMissingMajority(string register) =>
        "Start the missing voters again. If they run, mend the network: a recovery would split the cluster. "
        + $"If they are lost for good, {AdviseRecovery(register)}.";

    public static string DescribeUnlisted(AgreementSetup setup) =>
        $"the seeds must list all nodes, but lack this one ({setup.Address}): stop it, or have the platform list it even while it is not ready "
        + "(publishNotReadyAddresses on Kubernetes)";

    /// <summary>Gets the state of a voter on another node as gossip shows it, and a description of its problem, if any.</summary>
    /// <param name="voter">The voter.</param>
    /// <param name="peer">Its node.</param>
    /// <param name="isNew">Whether the register has just been created, so that its voters have had no time to announce their stores.</param>
    public static (TableVoterState State, string Trouble) DiagnosePeer(AcceptorId voter, AgreementPeer? peer, bool isNew) => peer switch
    {
        null => (TableVoterState.Missing, $"{voter.Node.DisplayName} is not running or cut off"),
        { IsPresent: true, Notice.IsDamaged: true } => (TableVoterState.Lost, $"the store of {peer} was damaged; see its log"),
        { Notice: { } notice } when notice.Store != voter.Store => (TableVoterState.Lost, $"{peer} restarted with a different store"),
        { Presence: PeerPresence.Left } => (peer.Notice is { IsDurable: false } ? TableVoterState.Lost : TableVoterState.Missing, $"{peer} has left"),
        { Presence: PeerPresence.Dead } => (TableVoterState.Missing, $"{peer} is dead or cut off"),
        { Notice: null } when !isNew => (TableVoterState.Missing, $"{peer} has not opened its store yet; see its log if that lasts"),
        { Notice.OffersVote: false } => (TableVoterState.Lost, $"{peer} does not vote; see its log"),
        _ => (TableVoterState.Serving, ""),
    };

    /// <summary>Call it before the engine joins a register.</summary>
    public void OnStarting(long now)
    {
        if (context.Setup is { Origin.HasInitialVoters: true, ReplacesDamagedStore: false } && !context.Acceptor.KnowsRegister)
        {
            _newUntil = now + context.Setup.BootstrapTiming.NoticeTimeout.Ticks;
        }
    }

    /// <summary>Describes what prevents this node's changes from being decided, and what to do.</summary>
    public string DescribeUnavailability(long now)
    {
        if (context.Configuration is not { } configuration)
        {
            return $"This node knows no {context.Setup.Name} yet: {creation.ActiveBootstrap.WaitReason}.";
        }

        if (context.IsBarred)
        {
            return DescribeOwnTrouble();
        }

        if (creation.NeedsSuccessor)
        {
            return string.Create(
                CultureInfo.InvariantCulture,
                $"A majority of the {context.Setup.Name}'s voters ({string.Join(", ", configuration.Acceptors.Select(Describe))}) is lost for good, "
                + $"and a successor must be created: ")
                + $"{creation.WaitReason}.";
        }

        // This node's failed store and a running voter without a notice are no reasons for a restart or a recovery. Their descriptions have their own remedy.
        var excused = (context.IsVoter && context.HasStoreFailed ? 1 : 0)
            + configuration.Acceptors.Count(voter => now >= _newUntil && context.Peers.GetValueOrDefault(voter.Node) is { IsPresent: true, Notice: null });
        List<string> missing = [];
        foreach (var voter in configuration.Acceptors)
        {
            if (DiagnoseVoter(voter, now) is (not TableVoterState.Serving, var trouble))
            {
                missing.Add(trouble);
            }
        }

        return string.Create(
            CultureInfo.InvariantCulture,
            $"{configuration.Majority} of {configuration.Acceptors.Length} voters must answer "
            + $"({string.Join(", ", configuration.Acceptors.Select(Describe))}); ")
            + (missing.Count == 0 ? "none of them is known to be down, so they are slow or disconnected from this node." : $"{string.Join("; ", missing)}.")
            + (configuration.Acceptors.Length - missing.Count + excused < configuration.Majority
                ? $"{context.Setup.MissingVotersHint}{DescribeListOutlook(configuration)} {AdviseOnMissingMajority(context.Setup.Name)}"
                : configuration.Acceptors.Any(voter => DiagnoseVoter(voter, now).State == TableVoterState.Missing && !context.IsPresent(voter.Node))
                ? " Start the missing voter again, or add a node that replaces it. "
                    + $"To continue without it, remove it with `gossip table remove` or {nameof(GossipNode)}.{nameof(GossipNode.RemoveVoterAsync)}."
                : "");
    }

    /// <summary>Describes a problem that this node can have while all voters serve. Empty if there is none.</summary>
    public string DescribeOwnTrouble() =>
        context.Selection.Standing != ListStanding.Listed ? $"This node stops voting and writing, because {DescribeUnlisted(context.Setup)}."
        : context.IsStandby && context.HasStoreFailed ? $"This node cannot keep the second copy of the {context.Setup.Name}: {StoreTrouble}."
        : creation.HasBegunEmpty ? $"The {context.Setup.Name} has begun anew without its data, {WhyEmpty}. This node says so until it is restarted."
        : context.Listing?.Problem is { } problem ? $"Lost voters could not be given up at present. The list of all nodes cannot be used, because {problem}."
        : "";

    /// <summary>
    /// Describes the register that other members use, if that register has a majority and this node's register does not. Returns null otherwise.
    /// </summary>
    public string? DescribeSupersedingRegister()
    {
        if (context.Lineage.IsNone || context.IsQuorate)
        {
            return null;
        }

        var other = context.Peers.Values.FirstOrDefault(peer => peer is { IsPresent: true, Notice: { Configuration: { } configuration, Lineage: var lineage } }
            && lineage.Incarnation != context.Lineage.Incarnation && lineage.Ordinal >= context.Lineage.Ordinal
            && QuorumLoss.IsQuorate(configuration, lineage, self: default, context.Peers));
        return other is null
            ? null
            : $"{other} and others use the {context.Setup.Name} {other.Notice!.Lineage}, which has its majority. "
                + $"This node has {context.Lineage}, which has none.";
    }

    /// <summary>Gets the state of a voter as this node sees it, and a description of its problem, if any.</summary>
    public (TableVoterState State, string Trouble) DiagnoseVoter(AcceptorId voter, long now)
    {
        if (voter == context.Setup.Acceptor)
        {
            return context.HasStoreFailed ? (TableVoterState.Lost, StoreTrouble)
                : context.IsBarred ? (TableVoterState.Lost, DescribeUnlisted(context.Setup))
                : context.HasLeftRegister ? (TableVoterState.Lost, "this node's own store votes for a successor that does not exist yet")
                : context.IsLeading && context.Proposer.Responses.IsSilent(voter, now, context.Setup.VoterTiming.SilenceTimeout)
                    ? (TableVoterState.Silent, "this node's own disk does not answer")
                : (TableVoterState.Serving, "");
        }

        if (voter.Node == context.Setup.Self.Id)
        {
            return (TableVoterState.Lost, context.Setup.ReplacesDamagedStore
                ? "this node's own store was damaged, so it needs a new copy from a majority; see its log"
                : "this node restarted with a different store");
        }

        var peer = context.Peers.GetValueOrDefault(voter.Node);
        var announced = DiagnosePeer(voter, peer, isNew: now < _newUntil);
        return announced.State == TableVoterState.Serving && context.IsLeading
            && context.Proposer.Responses.IsSilent(voter, now, context.Setup.VoterTiming.SilenceTimeout)
                ? (TableVoterState.Silent, $"{peer} does not answer")
                : announced;
    }

    private string DescribeListOutlook(Configuration voters) => context.Listing is { } list && voters.Acceptors.Any(UnlistedVoters.MayBeGivenUp)
        ? $" Voters that stay off the list of all nodes are given up{(list.Trouble is { } trouble ? $", but {trouble}" : " soon")}."
        : "";

    private string Describe(AcceptorId voter) => voter.Node == context.Setup.Self.Id
        ? AgreementPeer.Describe(voter.Node, context.Setup.Address)
        : context.Peers.GetValueOrDefault(voter.Node)?.ToString() ?? voter.Node.DisplayName;
}
