using System.Globalization;
using Gossip.Primitives;
using static Gossip.Agreement.CreationDecision;

namespace Gossip.Agreement;

/// <summary>The <see cref="CreationCondition"/>s from which each <see cref="CreationWay"/> chooses. They apply only to a node with a slot.</summary>
internal static class CreationConditions
{
    private const string InitialNodes = $"{nameof(GossipOptions.Table)}.{nameof(TableOptions.InitialNodes)}";
    private const string Expect = $"{nameof(TableOptions.Expect)} and {nameof(TableOptions.ExpectOf)}";

    /// <summary>Nothing shows that another register exists. A report of observers alone is only a delay, because their register may be gone.</summary>
    public static CreationDecision? NoOtherRegister(CreationFacts facts) => facts switch
    {
        { Witness: { Notice.IsObserver: false } witness } =>
            Wait($"{witness} knows an existing table ({witness.Notice.Lineage}), so no new one is created; this node must reach that table's voters"),
        { Witness: { } observer } when facts.OnlyObserversFor < facts.Timing.ObserverDelay =>
            Wait($"the observer {observer} remembers a table; this node waits a little longer in case that table still exists"),
        { Parent.IsNone: true, Setup.ReplacesDamagedStore: true } =>
            Wait($"this node's copy was damaged (see its log), so no new {facts.Setup.Name} is created: start a node that has the data, "
                + $"or move this node's data directory away to begin anew. {DataLoss.OfDirectory}"),
        { Witness: null, Caller: { } caller } =>
            Wait($"the node at {caller} has a table, so no new one is created: this node must be able to join that node"),
        { Parent.IsNone: true, Setup.BootstrapObstacle: { } obstacle } => Wait(obstacle),
        { Unannounced: { } silent } => Wait($"{silent} has not reported yet whether it knows a table"),
        _ => null,
    };

    /// <summary>All nodes of an inferred list have inferred the same one.</summary>
    public static CreationDecision? SameInferredList(CreationFacts facts)
    {
        if (facts is not { Slots: { IsAgreed: false } slots, KnownFounders: { } seeds })
        {
            return null;
        }

        var present = facts.Peers.Where(peer => peer is { IsPresent: true, Notice: not null } && seeds.IndexOf(peer.Address) >= 0).ToList();
        if (present.Exists(peer => HasList(peer.Notice!, seeds.Id)))
        {
            return Wait(CreationRule.DescribeFounders(facts));
        }

        const string remedy = $"list the same nodes in {nameof(GossipOptions.Seeds)} on every node, "
            + $"or set {InitialNodes} to the number of nodes that the cluster starts with";
        return Wait(present.Find(peer => !HasList(peer.Notice!, slots.FirstListId)) is { } other
            ? $"{other} has different {nameof(GossipOptions.Seeds)} than this node, or never creates a table, "
                + $"so it is unclear which nodes create the first table: {remedy}"
            : $"the first table needs all nodes listed in {nameof(GossipOptions.Seeds)}, and {slots.Missing} cannot be reached yet: start them, or {remedy}");

        static bool HasList(AgreementNotice notice, Guid list) => notice.InferredBootstrapList == list || notice.BootstrapList == list;
    }

    /// <summary>No bootstrap node has a different list. The majorities of two lists need not overlap, and only an operator knows which is right.</summary>
    public static CreationDecision? NoRivalList(CreationFacts facts)
    {
        var (slots, parent) = (facts.Slots!, facts.Parent);
        return facts.Peers.FirstOrDefault(IsRival) switch
        {
            null => null,
            { Notice: { Expect: > 0 } notice } rival when facts.Plan.Expected > 0 => Wait(string.Create(
                CultureInfo.InvariantCulture,
                $"{rival} expects {notice.Expect} of {notice.ExpectOf} nodes, but this node expects {facts.Plan.Expected} of {facts.Plan.MaxNodes}, "
                + $"so two tables could be created: set the same {InitialNodes} on all nodes, or the same {Expect}")),
            var rival => Wait(
                $"{rival} has different bootstrap nodes than this node ({slots.List}), so two tables could be created: set the same Seeds on all nodes"),
        };

        // A successor's list has a new identity. A node that still reports the first one has the same list, and does not know of the loss yet.
        bool IsRival(AgreementPeer peer) => peer is { IsPresent: true, Notice: { OffersVote: true, BootstrapIndex: >= 0 } notice }
            && notice.BootstrapList != slots.List.Id && notice.BootstrapList != slots.FirstListId
            && (parent.IsNone || notice.Lineage.IsNone || notice.Lineage.Incarnation == parent.Incarnation);
    }

    /// <summary>There are no more bootstrap nodes than slots.</summary>
    public static CreationDecision? NoSurplus(CreationFacts facts) => facts.Slots is not { Surplus: { } surplus } slots ? null : Wait(string.Create(
        CultureInfo.InvariantCulture,
        $"more than {slots.List.Entries.Length} nodes {(facts.Parent.IsNone ? "are present" : "are known")} as bootstrap nodes, {surplus} among them, "
        + $"so two groups could each create a table: raise {InitialNodes} (or {Expect}) on all nodes{OrRecover(facts)}"));

    /// <summary>All bootstrap nodes are present, or enough of them have waited for the others.</summary>
    public static CreationDecision? EnoughFounders(CreationFacts facts)
    {
        var slots = facts.Slots!;
        var hasWaited = slots.Present == slots.List.Entries.Length || slots.EnoughFor >= facts.Timing.MissingNodesTimeout;
        return slots.Present >= slots.Required && hasWaited ? null : Wait(string.Create(
            CultureInfo.InvariantCulture,
            $"{slots.Present} of {slots.List.Entries.Length} bootstrap nodes are present, {slots.Required} are needed; missing: {slots.Missing}; "
            + $"start the missing nodes{OrRecover(facts)}"), Awaits.Founders);
    }

    /// <summary>The seeds have had time to answer. A node without a data directory cannot tell its first start from a restart.</summary>
    public static CreationDecision? SeedsHaveAnswered(CreationFacts facts)
    {
        var present = facts.Peers.Where(static peer => peer.IsPresent).Select(static peer => $"{peer.Address}").Append($"{facts.Setup.Address}");
        var missing = facts.Plan.Seeds.Except(present, StringComparer.Ordinal).ToList();
        return missing.Count == 0 || facts.Setup.IsDurable || facts.Age >= facts.Timing.MissingNodesTimeout ? null : Wait(string.Create(
            CultureInfo.InvariantCulture,
            $"the seeds {string.Join(", ", missing)} cannot be reached, and may know a table; "
            + $"this node creates one alone if they do not answer within {facts.Timing.MissingNodesTimeout.TotalSeconds:0.#} s"));
    }

    /// <summary>No node that may vote has a lower port than this one.</summary>
    public static CreationDecision? LowestPort(CreationFacts facts)
    {
        var others = facts.Peers.Where(static peer => peer is { IsPresent: true, Notice.OffersVote: true }).ToList();
        var isFirst = facts.Setup.Address.Port == GossipAddress.DefaultPort;
        return others.Find(peer => peer.Address.Port < facts.Setup.Address.Port) is { } first ? Wait($"{first} is creating the table")
            : !isFirst && facts.Age < facts.Timing.DeveloperTimeout ? Wait("this node is looking for the node at the default port")
            : isFirst && others.Count > 0 && facts.Age < facts.Timing.DeveloperDefaultPortDelay ? Wait($"{others[0]} may be creating the table")
            : null;
    }

    /// <summary>This node is the oldest on the platform's list, and all others on it consent. See <see cref="ListConsent"/>.</summary>
    public static CreationDecision? ListedNodesConsent(CreationFacts facts) => facts.Listing! switch
    {
        // The search for copies must not go on without a node that is still listed.
        { Trouble: { } trouble } when facts is { IsBound: true, Parent.IsNone: false } => Wait(trouble, Awaits.Turn),
        _ when facts.IsBound => null,
        { Trouble: { } trouble } => Wait(trouble),
        { OlderNode: { } older } => Wait($"{older} creates it once all listed nodes agree; see its health check if that lasts", Awaits.Creator),
        _ when !facts.OffersVote => Wait("no listed node can vote; see their logs"),
        { MayPredateVoters: true } => Wait("the list of nodes may be older than the missing voters, so this node waits a little longer"),
        { Unconsenting: [_, ..] awaited } => Wait(
            $"{string.Join(", ", awaited)} must agree, which needs a table, the same seeds and {nameof(GossipOptions.SeedsListAllNodes)} there",
            Awaits.Consent),
        { MayConsent: false } => Wait("this node has just agreed to another node's plan"),
        _ => null,
    };

    /// <summary>A copy has been fetched before the store leaves the old register, so that a refused recovery changes nothing.</summary>
    public static CreationDecision? CopyAtHand(CreationFacts facts) => facts.Copy switch
    {
        null => Wait(
            CreationRule.DescribeSearch(facts) ?? "the member with the latest copy has gone, so try again",
            facts.IsSearchStalled ? Awaits.Change : Awaits.Copy),
        { Value: null } => Wait(
            $"no reachable member has a copy of the {facts.Setup.Name}, so a recovery would create an empty one: "
            + "start the members that have a copy, or stop all nodes and start a new cluster, in which all of this data is lost"),
        _ => null,
    };

    private static string OrRecover(CreationFacts facts) => facts.Parent.IsNone ? "" : $", or {Diagnosis.AdviseRecovery(facts.Setup.Name)}";
}
