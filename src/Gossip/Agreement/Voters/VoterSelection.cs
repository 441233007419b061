using System.Collections.Immutable;

namespace Gossip.Agreement;

/// <summary>
/// Assesses the voters from their replies and from the notices that they announce by gossip, and chooses the next voters. Every voter runs this selection, but
/// only the coordinator applies the result. Pure (no I/O or clocks).
/// </summary>
internal sealed class VoterSelection(AgreementSetup setup)
{
    private readonly VoterHealth _health = new();

    /// <summary>Whether the node is about to stop, and should be replaced as a voter.</summary>
    public bool IsLeaving { get; set; }

    /// <summary>Whether the store of this node failed, so that it does not vote.</summary>
    public bool HasStoreFailed { get; set; }

    public bool OffersVote => setup.OffersVote && !IsLeaving && !HasStoreFailed;

    /// <summary>Handles an acceptor whose store was replaced by another one.</summary>
    public void OnLost(AcceptorId voter) => _health.SetLost(voter);

    /// <summary>Chooses the next voters. Returns null if the current voters should stay, or if there is no better choice at present.</summary>
    public ImmutableArray<AcceptorId>? Choose(
        long now,
        Configuration configuration,
        AgreementNotice ownNotice,
        IReadOnlyDictionary<NodeId, AgreementPeer> peers,
        BootstrapList? bootstrapNodes,
        AcceptorResponses responses)
    {
        foreach (var voter in configuration.Acceptors)
        {
            UpdateHealth(now, voter, peers, responses);
        }

        var candidates = peers.Values
            .Where(peer => peer is { IsPresent: true, Notice.OffersVote: true })
            .Where(peer => peer.Notice!.Lineage.IsNone || peer.Notice.Lineage.Incarnation == ownNotice.Lineage.Incarnation)
            .Select(peer => CreateCandidate(peer.Id, peer.Notice!))
            .ToList();
        if (OffersVote)
        {
            candidates.Add(CreateCandidate(setup.Acceptor.Node, ownNotice));
        }

        candidates.RemoveAll(candidate => responses.IsSilent(candidate.Acceptor, now, setup.VoterTiming.SilenceTimeout));
        return VoterPolicy.Decide(configuration, _health.GetStates(configuration, now), candidates);

        VoterCandidate CreateCandidate(NodeId node, AgreementNotice notice) =>
            new(new AcceptorId(node, notice.Store), notice.Zone, notice.BootstrapList == bootstrapNodes?.Id && notice.BootstrapIndex >= 0, notice.IsDurable);
    }

    private void UpdateHealth(long now, AcceptorId voter, IReadOnlyDictionary<NodeId, AgreementPeer> peers, AcceptorResponses responses)
    {
        if (voter == setup.Acceptor)
        {
            Record(voter, now, OffersVote && !responses.IsSilent(voter, now, setup.VoterTiming.SilenceTimeout)); // this node's disk may hang too
            return;
        }

        var peer = peers.GetValueOrDefault(voter.Node);
        if (peer?.Notice is not { } notice)
        {
            _health.SetMissing(voter, now, setup.VoterTiming.DurableTimeout);
        }
        else if (notice.Store != voter.Store)
        {
            _health.SetLost(voter);
        }
        else if (peer.Presence == PeerPresence.Dead || (peer.Presence == PeerPresence.Left && notice.IsDurable))
        {
            // A node with a durable store stays a voter for a while even after an orderly shutdown, because it may be restarting.
            _health.SetMissing(voter, now, notice.IsDurable ? setup.VoterTiming.DurableTimeout : setup.VoterTiming.VolatileTimeout);
        }
        else
        {
            Record(voter, now, peer.IsPresent && notice.OffersVote && !responses.IsSilent(voter, now, setup.VoterTiming.SilenceTimeout));
        }
    }

    /// <summary>Records whether a voter is serving. A voter that is not serving is replaced at once, but may become a voter again later.</summary>
    private void Record(AcceptorId voter, long now, bool isServing)
    {
        if (isServing)
        {
            _health.SetServing(voter);
        }
        else
        {
            _health.SetMissing(voter, now, TimeSpan.Zero);
        }
    }
}
