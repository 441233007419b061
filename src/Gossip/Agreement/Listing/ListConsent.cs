using System.Globalization;

namespace Gossip.Agreement;

/// <summary>
/// Lets the oldest node on the platform's list create a register alone, once all others on it consent. The register is the first one, or a successor. Pure.
/// </summary>
/// <remarks>
/// A plan names the list, its creator, and the lost epoch if there is one. A node consents only to its own plan, and then to no other for longer than the
/// creator counts that answer. A creator that has begun consents to nothing. So two registers need a list that lacks the first one's creator.
/// </remarks>
internal sealed class ListConsent(AgreementContext context)
{
    /// <summary>The tags of polls lie above those of a <see cref="RegisterCopySearch"/>, which asks with the same request.</summary>
    private const ulong FirstTag = 1UL << 32;

    private static readonly TimeSpan PollTime = TimeSpan.FromSeconds(2);

    /// <summary>It is shorter than <see cref="NodeList.StableTime"/>, so a restart cannot break a promise.</summary>
    private static readonly TimeSpan PromiseTime = 2 * PollTime;

    private readonly HashSet<NodeId> _consenting = [];
    private (Guid Id, RegisterId Register, long Until) _plan;
    private (Guid Id, long Until) _promise = (default, long.MinValue);
    private (Guid Id, ulong Tag, long Until) _poll = (default, FirstTag, long.MinValue);
    private long _askAt = long.MinValue;

    /// <summary>Gets the reason why this node may not create the register yet, or null. Call it while nothing else stands in the way.</summary>
    public string? FindObstacle(long now)
    {
        _plan = default;
        if (context.ReadList() is not { } list)
        {
            return null;
        }

        if (DescribeTrouble(list) is { } trouble)
        {
            return trouble;
        }

        var others = context.Peers.Values
            .Where(peer => peer.IsPresent && (peer.Notice ?? peer.TableNotice)?.IsObserver != true && UnlistedVoters.IsListed(peer, list)).ToList();
        var candidates = others.Where(static peer => peer.Notice is { OffersVote: true }).Select(static peer => (peer.Notice!.Generation, peer.Id));
        var self = context.Setup.Self;
        var creator = (context.Selection.OffersVote ? candidates.Append((self.Generation, self.Id)) : candidates).DefaultIfEmpty().Min();
        var name = string.Create(CultureInfo.InvariantCulture, $"{creator.Id}\0{creator.Generation}\0{context.Client.Register.Epoch}");
        var plan = new BootstrapList(name, list.Nodes.Select(static node => $"{node}"), context.Lineage.Incarnation).Id;
        _plan = (plan, context.Client.Register, now + PollTime.Ticks);
        return creator.Id.IsNone ? "no listed node can vote; see their logs"
            : creator.Id != self.Id ? $"{context.Peers[creator.Id]} creates it once all listed nodes agree; see its health check if that lasts"
            : MayPredateVoters(now) ? "the list of nodes may be older than the missing voters, so this node waits a little longer"
            : Poll(now, others);
    }

    /// <summary>Gets why nothing can be decided from the list, or null.</summary>
    public string? DescribeTrouble(NodeList list) =>
        list.Problem is { } problem ? $"the list of all nodes cannot be used, because {problem}"
        : !list.Nodes.Any(node => node.SharesAddressWith(context.Setup.Address)) ? Diagnosis.DescribeUnlisted(context.Setup)
        : UnlistedVoters.FindSilent(list, context) is { } silent
            ? $"the seeds list {silent}, where no member answers: mend those instances or their network, or delete them "
                + "(`kubectl delete pod --force` if their machine is lost, `kubectl delete replicaset` after undoing a stuck rollout), or list only members"
        : context.Peers.Values.FirstOrDefault(peer => peer is { IsPresent: true, Notice.OffersVote: true } && !UnlistedVoters.IsListed(peer, list)) is { } extra
            ? $"the seeds do not list the member {extra} yet"
        : context.Lineage.IsNone && list.Nodes.Count < context.Setup.Bootstrap.MaxNodes
            ? $"the seeds list fewer nodes than {nameof(TableOptions.InitialNodes)}; start the missing nodes"
        : list.StableFor < NodeList.StableTime ? "the list of all nodes must stay the same for some seconds"
        : null;

    /// <summary>Answers a poll. A search for copies gets no promise, which would delay the next plan.</summary>
    public Guid Answer(long now, RegisterCopyRequest request) => request.Tag > FirstTag ? Give(now) : Guid.Empty;

    /// <summary>Gets the plan to which this node consents, and promises to keep to it. Empty if there is none.</summary>
    private Guid Give(long now)
    {
        if (_plan.Id == Guid.Empty || now >= _plan.Until || _plan.Register != context.Client.Register || context.IsQuorate
            || (_promise.Id != _plan.Id && now < _promise.Until))
        {
            return Guid.Empty;
        }

        _promise = (_plan.Id, now + PromiseTime.Ticks);
        return _plan.Id;
    }

    public void OnReply(RegisterCopy reply)
    {
        if (reply.Tag == _poll.Tag && reply.Consent == _poll.Id)
        {
            _consenting.Add(reply.From.Node);
        }
    }

    /// <summary>Whether silent voters may be so new that a cached list lacks them. Behind a partition, they would go on.</summary>
    private bool MayPredateVoters(long now) =>
        context.Configuration?.Acceptors.Any(voter => !context.IsPresent(voter.Node)) == true
        && now - context.EpochKnownSince < (NodeList.MaxLag + NodeList.MaxAge).Ticks;

    private string? Poll(long now, List<AgreementPeer> others)
    {
        if (_poll.Id != _plan.Id || now >= _poll.Until)
        {
            _poll = (_plan.Id, _poll.Tag + 1, now + PollTime.Ticks);
            _consenting.Clear();
        }

        var awaited = others.FindAll(peer => !_consenting.Contains(peer.Id));
        if (now >= _askAt)
        {
            _askAt = now + context.Setup.SuccessionTiming.RetryInterval.Ticks;
            var request = new RegisterCopyRequest(WantsValue: false) { Register = new RegisterId(_plan.Id, 0), Tag = _poll.Tag };
            foreach (var peer in awaited.Where(static peer => peer.Notice is not null))
            {
                context.Outbox.Requests.Add((peer.Id, request with { To = new AcceptorId(peer.Id, peer.Notice!.Store) }));
            }
        }

        return awaited.Count > 0
            ? $"{string.Join(", ", awaited)} must agree, which needs a table, the same seeds and {nameof(GossipOptions.SeedsListAllNodes)} there"
            : Give(now) == _plan.Id ? null : "this node has just agreed to another node's plan";
    }
}
