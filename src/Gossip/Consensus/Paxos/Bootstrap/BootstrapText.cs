using System.Diagnostics;
using System.Globalization;
using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>Describes a <see cref="BootstrapReason"/> for the health check and for errors.</summary>
internal static class BootstrapText
{
    private const string Seeds = nameof(GossipOptions.Seeds);
    private const string InitialNodes = $"{nameof(GossipOptions.Table)}.{nameof(TableOptions.InitialNodes)}";
    private const string Agreeing = "the initial nodes are about to create it, and a majority of them must respond. If this continues, see their health checks";
    private const string OnlyIfNew = "Only for a new, empty cluster, run `gossip table init`, or start once with Table.Founding = Seeds";
    private const string OnlyIfLost =
        "The cluster has a store, so it is not new. Only if every copy of the table is lost, start the nodes once with Table.Founding = Seeds";

    private const string SeedsRemedy =
        $"list the same nodes in {Seeds} on every node, or set {InitialNodes} to the number of nodes that the cluster starts with";

    /// <summary>Describes a reason with the facts from which it was decided.</summary>
    public static string Describe(BootstrapReason reason, BootstrapInput facts) => reason switch
    {
        BootstrapReason.NothingToRecover => $"this node does not know of any {facts.Setup.Name} to recover",
        BootstrapReason.CannotRecoverHere => $"this node does not vote, or its storage failed. Recover the {facts.Setup.Name} on a node that votes",
        BootstrapReason.MajorityPresent => "a majority of the voters is present, so there is nothing to recover",
        BootstrapReason.CopyUnopened => RegisterCopySearch.DescribeAwaited(facts.UnopenedHolder!, facts.Setup.Name),
        BootstrapReason.SuccessorDue => DescribeDueSuccessor(facts),
        BootstrapReason.LossUnproven or BootstrapReason.HolderOpening or BootstrapReason.HolderUnreachable or BootstrapReason.ProofTooNew =>
            DescribeProof(reason, facts.Loss, facts.Setup.Name),
        BootstrapReason.NoSlot => DescribeBootstrapNodes(facts),
        BootstrapReason.OtherRegister =>
            $"{facts.Witness} knows an existing table ({facts.Witness!.Announcement!.HistoryId}), so no new one is created. "
                + "This node must be able to reach that table's voters",
        BootstrapReason.ObserverRemembers => $"the observer {facts.Witness} remembers a table; this node waits a little longer in case that table still exists",
        BootstrapReason.OwnCopyDamaged =>
            $"this node's copy was damaged (see its log), so no new {facts.Setup.Name} is created. "
            + $"Start a node that has the data. To start empty instead, move this node's data directory away. {DataLossWarning.OfDirectory}",
        BootstrapReason.Called => $"the node at {facts.Caller} has a table, so no new one is created. This node must be able to join that node",
        BootstrapReason.Reason => facts.Setup.BootstrapError!,
        BootstrapReason.DiskWaits => DescribeEmptyMembers(facts),
        BootstrapReason.MemberUnannounced => $"{facts.Unannounced} has not reported yet whether it knows a table",
        BootstrapReason.SeedsHaveOwnList => DescribeBootstrapNodes(facts),
        BootstrapReason.SeedsDiffer => $"{facts.DifferingSeed} has different {Seeds} than this node, or never creates a table, "
            + $"so it is unclear which nodes create the first table: {SeedsRemedy}",
        BootstrapReason.SeedsMissing =>
            $"the first table needs all nodes listed in {Seeds}, and {facts.Slots!.Missing} cannot be reached yet: start them, or {SeedsRemedy}",
        BootstrapReason.RivalCount => DescribeRivalCount(facts.Rival!, facts.Plan),
        BootstrapReason.RivalList => $"{facts.Rival} has different initial nodes than this node ({facts.Slots!.List}), "
            + "so two tables could be created: set the same Seeds on all nodes",
        BootstrapReason.Surplus => DescribeSurplus(facts, facts.Slots!),
        BootstrapReason.NodesMissing => DescribeAttendance(facts, facts.Slots!),
        BootstrapReason.SeedsSilent => DescribeSilentSeeds(facts),
        BootstrapReason.MostSeedsSilent => $"the seeds {string.Join(", ", facts.SilentSeeds)} do not answer, and may know a table. "
            + "Restore the connection, or start them. If their machines are lost, remove them from Seeds",
        BootstrapReason.LowerPort => $"{facts.CandidateAtLowerPort} is creating the table",
        BootstrapReason.SeekingDefaultPort => "this node is looking for the node at the default port",
        BootstrapReason.OtherMayCreate => $"{facts.OtherCandidate} may be creating the table",
        BootstrapReason.ListUnusableWhileBound or BootstrapReason.ListUnusable => facts.Listing!.Trouble!,
        BootstrapReason.OlderNode => $"{facts.Listing!.OlderNode} creates it once all listed nodes agree. If this continues, see their health checks",
        BootstrapReason.NoListedVoter => "no listed node can vote. See their logs",
        BootstrapReason.ListMayBeStale => "the list of nodes may be older than the missing voters, so this node waits a little longer",
        BootstrapReason.ConsentMissing => $"{string.Join(", ", facts.Listing!.Unconsenting)} must agree, which needs a table, "
            + $"the same seeds and {nameof(GossipOptions.SeedsListAllNodes)} there. If this continues, see their health checks",
        BootstrapReason.CannotConsent => "this node has just agreed to another node's plan",
        BootstrapReason.SearchStalled or BootstrapReason.Searching => DescribeSearch(facts)
            ?? "the member with the latest copy is no longer reachable. Try again",
        BootstrapReason.NoCopy => $"no reachable member has a copy of the {facts.Setup.Name}, so a recovery would create an empty one. Start "
            + "the members that have a copy. Otherwise stop all nodes and start a new cluster, which loses all of this data",
        BootstrapReason.Listening => DescribeListening(facts),
        BootstrapReason.NotVoting => "this node is not voting at the moment. See its log",
        BootstrapReason.ReadyToBind or BootstrapReason.Proposing or BootstrapReason.NotItsTurn => Agreeing,
        BootstrapReason.CopyAwaited => DescribeSearch(facts) ?? Agreeing,
        BootstrapReason.ReadyToCreate => Agreeing,
        _ => throw new UnreachableException(),
    };

    /// <summary>Describes a result of <see cref="BootstrapRule.AwaitProof(QuorumLoss, QuorumRecoveryTiming)"/>.</summary>
    public static string DescribeProof(BootstrapReason reason, QuorumLoss loss, string register) => reason switch
    {
        BootstrapReason.LossUnproven => "most voters may still return",
        BootstrapReason.HolderOpening => RegisterCopySearch.DescribeAwaited(loss.Opening!, register),
        BootstrapReason.HolderUnreachable =>
            $"{string.Join(", ", loss.Unreachable)} cannot be reached and may know a newer list of voters, so this node waits a little longer",
        BootstrapReason.ProofTooNew => "this node is waiting in case another member knows a newer list of voters",
        _ => throw new UnreachableException(),
    };

    /// <summary>Says which nodes must create the register.</summary>
    public static string DescribeBootstrapNodes(BootstrapInput facts) => facts switch
    {
        { Parent.IsNone: false } => $"the initial nodes must recover it{(facts.KnownBootstrapNodes is { } known ? $" ({known})" : "")}. "
            + $"If they are permanently lost, {RecoveryAdvice.ForBootstrapNodes(facts)}",
        { Plan.Nodes.IsEmpty: false } =>
            $"the initial nodes {facts.KnownBootstrapNodes} have not created the table yet, or cannot be reached. Start them, or see their health checks",
        { Plan.Mode.Quorum: BootstrapQuorum.None, Setup.ReplacesDamagedStorage: true } => Describe(BootstrapReason.OwnCopyDamaged, facts),
        { Plan.Mode.Quorum: BootstrapQuorum.None, Setup: { DataDirectory: { } path, OffersVote: true } } =>
            $"its data directory '{path}' has no table. "
            + $"Check that the volumes are mounted, check Table.DataDirectory and Seeds, and start the missing nodes. {AdviseOnFirstTable(facts)}",
        { Slots: null } when facts.Peers.Any(static peer => peer is { MayBootstrap: true, Announcement.HistoryId.IsNone: true })
            && !facts.Peers.Any(static peer => peer.LeavesTableToOperator) =>
            "the members have not created it yet. Start the nodes that their logs name, and compare Seeds, Table.InitialNodes and Table.Founding",
        { Slots: null } when facts.Peers.Any(HasEmptyDirectory) => DescribeEmptyMembers(facts),
        { Slots: null } => "no table was found, and this node does not create one. Set Seeds to nodes of an existing cluster",
        _ => "this node is looking for the cluster's initial nodes",
    };

    /// <summary>Says why the acceptor could not take its slot.</summary>
    public static string DescribeFailedBind(BootstrapInput facts) =>
        "this node cannot take part, because its storage has already voted on another list of initial nodes"
        + (facts.Parent.IsNone ? "" : ", whose recovery may still complete")
        + $": continue without this node, or remove its data directory. {DataLossWarning.OfDirectory}";

    public static string DescribeFailedManualBind(BootstrapInput facts) =>
        $"this node's storage belongs to a different {facts.Setup.Name}. Run the recovery on another node";

    /// <summary><c>gossip table init</c> refuses a cluster that has a lock store.</summary>
    private static string AdviseOnFirstTable(BootstrapInput facts) => facts.Setup.KnowsLockStore() ? OnlyIfLost : OnlyIfNew;

    private static string DescribeEmptyMembers(BootstrapInput facts) => "the members' data directories have no table. "
        + $"Check that their volumes are mounted, check their Table.DataDirectory, and start the missing nodes. {AdviseOnFirstTable(facts)}";

    private static bool HasEmptyDirectory(PaxosPeer peer) =>
        peer is { IsPresent: true, Announcement: { IsDurable: true, OffersVote: true, HistoryId.IsNone: true } };

    private static string DescribeDueSuccessor(BootstrapInput facts) => string.Create(
        CultureInfo.InvariantCulture,
        $"an automatic recovery is about to run ({facts.AutomaticWait}), and a second one could split the cluster. "
        + $"Try again in {facts.RecoveryDelayLeft.TotalSeconds:0} s");

    private static string DescribeRivalCount(PaxosPeer rival, BootstrapPlan plan) => string.Create(
        CultureInfo.InvariantCulture,
        $"{rival} expects {rival.Announcement!.Expect} nodes, but this node expects {plan.Expected}, "
        + $"so two tables could be created: set the same {InitialNodes} on all nodes");

    private static string DescribeSurplus(BootstrapInput facts, BootstrapPresence slots) => string.Create(
        CultureInfo.InvariantCulture,
        $"more than {slots.List.Entries.Length} initial nodes {(facts.Parent.IsNone ? "are present" : "are known")}, including {slots.Surplus}, "
        + $"so two groups could each create a table. Raise {InitialNodes} on all nodes{OrRecover(facts)}");

    private static string DescribeAttendance(BootstrapInput facts, BootstrapPresence slots)
    {
        var need = slots.Present < slots.Required
            ? string.Create(CultureInfo.InvariantCulture, $"and {slots.Required} are needed")
            : string.Create(CultureInfo.InvariantCulture, $"which is enough after a wait of {facts.Timing.MissingNodesTimeout.TotalSeconds:0.#} s");
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{slots.Present} of {slots.List.Entries.Length} initial nodes are present, {need}. Start the missing nodes: {slots.Missing}{OrRecover(facts)}");
    }

    private static string DescribeSilentSeeds(BootstrapInput facts) => string.Create(
        CultureInfo.InvariantCulture,
        $"the seeds {string.Join(", ", facts.MissingSeeds)} cannot be reached, and may know a table; "
        + $"this node waits for them for at least {facts.Timing.MissingNodesTimeout.TotalSeconds:0.#} s");

    private static string DescribeListening(BootstrapInput facts) => string.Create(
        CultureInfo.InvariantCulture,
        $"this node has {(facts.Setup.IsDurable ? "an empty" : "no")} data directory, so it first waits "
        + $"{facts.ListeningTime.TotalSeconds:0.#} s in case other members know a table from before its restart");

    private static string? DescribeSearch(BootstrapInput facts) =>
        facts.AwaitedHolder is { } holder ? RegisterCopySearch.DescribeAwaited(holder, facts.Setup.Name) : null;

    private static string OrRecover(BootstrapInput facts) => RecoveryAdvice.ForBootstrapNodes(facts) is { } advice ? $", or {advice}" : "";
}
