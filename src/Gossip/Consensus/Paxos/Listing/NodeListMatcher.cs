using System.Globalization;
using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>Compares the platform's list of all nodes with the members. No other part of the engine reads the list. Pure (no I/O or clocks).</summary>
internal sealed class NodeListMatcher(PaxosContext context)
{
    public BootstrapConsent Consent { get; } = new(context);

    public PlatformListState PlatformListState => Read().PlatformListState;

    /// <inheritdoc cref="NodeList.Problem"/>
    public string? Problem => Read().Problem;

    /// <summary>Why nothing can be decided from the list, or null.</summary>
    public string? Trouble => DescribeTrouble(Read());

    /// <summary>Reads the list once, and returns a predicate that says whether a voter is lost according to that list.</summary>
    public Func<AcceptorId, bool> FindLost()
    {
        var list = Read();
        return voter => UnlistedVoters.IsLost(voter, list, context);
    }

    public NodeListStatus Observe(Instant now)
    {
        var list = Read();
        var others = context.Peers.Values.Where(peer => MustConsent(peer, list)).ToList();
        var creator = FindOldestCandidate(others);
        var trouble = DescribeTrouble(list);
        var name = string.Create(CultureInfo.InvariantCulture, $"{creator.Id}\0{creator.Generation}\0{context.Client.Register.Epoch}");
        var plan = BootstrapList.IdOf(name, list.Nodes.Select(static node => $"{node}"), context.HistoryId.Incarnation);
        return new NodeListStatus(plan, trouble, others.Find(peer => peer.Id == creator.Id), others.FindAll(peer => !Consent.HasConsented(now, peer.Id, plan)))
        {
            MayConsent = Consent.MayGive(now, plan),
            MayPredateVoters = context.Configuration?.Acceptors.Any(voter => !context.IsPresent(voter.Node)) == true
                && now - context.EpochKnownSince < NodeList.MaxLag + NodeList.MaxAge,
        };
    }

    private static bool MustConsent(PaxosPeer peer, NodeList list) =>
        peer.IsPresent && (peer.Announcement ?? peer.TableAnnouncement)?.IsObserver != true && UnlistedVoters.IsListed(peer, list);

    private NodeList Read() => context.Setup.Bootstrap.ReadList();

    /// <summary>Finds the oldest process that may vote, including this one. Returns the default value if there is none.</summary>
    private (ulong Generation, NodeId Id) FindOldestCandidate(List<PaxosPeer> others)
    {
        var candidates = others.Where(static peer => peer.Announcement is { OffersVote: true }).Select(static peer => (peer.Announcement!.Generation, peer.Id));
        if (context.Selection.OffersVote)
        {
            candidates = candidates.Append((context.Setup.Self.Generation, context.Setup.Self.Id));
        }

        return candidates.DefaultIfEmpty().Min();
    }

    private string? DescribeTrouble(NodeList list)
    {
        if (list.Problem is { } problem)
        {
            return $"the list of all nodes cannot be used, because {problem}";
        }

        if (!list.Nodes.Any(node => node.SharesAddressWith(context.Setup.Address)))
        {
            return UnavailabilityDiagnosis.DescribeUnlisted(context.Setup);
        }

        if (UnlistedVoters.FindSilent(list, context) is { } silent)
        {
            return $"the seeds list {silent}, where no member responds. Fix those instances or their network, or delete them "
                + "(`kubectl delete pod --force` if their machine is lost, `kubectl delete replicaset` after undoing a stuck rollout), or list only members";
        }

        var extra =
            context.Peers.Values.FirstOrDefault(peer => peer is { IsPresent: true, Announcement.OffersVote: true } && !UnlistedVoters.IsListed(peer, list));
        if (extra is not null)
        {
            return $"the seeds do not list the member {extra} yet";
        }

        if (context.HistoryId.IsNone && list.Nodes.Count < context.Setup.Bootstrap.InitialNodes)
        {
            return $"the seeds list fewer nodes than {nameof(TableOptions.InitialNodes)}. Start the missing nodes";
        }

        return list.StableFor < NodeList.StableTime ? "the list of all nodes must stay the same for some seconds" : null;
    }
}

/// <summary>What the platform's list means for a new register.</summary>
/// <param name="Plan">The identity of the list, its oldest node, and the lost epoch.</param>
/// <param name="Trouble">Why nothing can be decided from the list, or null.</param>
/// <param name="OlderNode">The oldest listed node that may vote, if that is another node.</param>
/// <param name="Unconsenting">The other listed nodes whose consent to the plan is missing.</param>
internal sealed record NodeListStatus(Guid Plan, string? Trouble, PaxosPeer? OlderNode, IReadOnlyList<PaxosPeer> Unconsenting)
{
    /// <summary>Whether this node is free to consent to the plan.</summary>
    public bool MayConsent { get; init; }

    /// <summary>Whether silent voters may be so new that a cached list lacks them. They could still be voting behind a partition.</summary>
    public bool MayPredateVoters { get; init; }
}
