using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Lets the oldest node on the platform's list create a register alone, once all others on it consent. The register is the first one, or a successor. Pure.
/// </summary>
/// <remarks>
/// A plan identifies the list, the node that creates the register, and the lost epoch if there is one. Each node derives the plan itself, and consents only
/// to that one. A consent is a lease: it excludes other plans for longer than the creator relies on it. A creator that has begun gives no consent. So a
/// second register can only come from a list that lacks the creator of the first.
/// </remarks>
internal sealed class BootstrapConsent(PaxosContext context)
{
    /// <summary>The tags of polls lie above those of a <see cref="RegisterCopySearch"/>, which asks with the same request.</summary>
    private const ulong FirstTag = 1UL << 32;

    private static readonly TimeSpan PollTime = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long a consent excludes other plans. A restarted node has forgotten it, but waits for the longer <see cref="NodeList.StableTime"/>.
    /// </summary>
    private static readonly TimeSpan PromiseTime = 2 * PollTime;

    private readonly HashSet<NodeId> _consenting = [];
    private (Guid Id, RegisterId Register, Instant Until) _plan;
    private (Guid Id, Instant Until) _promise = (default, Instant.LongAgo);
    private (Guid Id, ulong Tag, Instant Until) _poll = (default, FirstTag, Instant.LongAgo);
    private Instant _askAt = Instant.LongAgo;

    public bool HasConsented(Instant now, NodeId node, Guid plan) => _poll.Id == plan && now < _poll.Until && _consenting.Contains(node);

    public bool MayGive(Instant now, Guid plan) => !context.IsQuorate && (_promise.Id == plan || now >= _promise.Until);

    /// <summary>Offers this node's consent, asks for that of the others, or does neither.</summary>
    public void OnDecided(Instant now, NodeListStatus facts, BootstrapWait awaits)
    {
        _plan = awaits == BootstrapWait.Creator ? (facts.Plan, context.Client.Register, now + PollTime) : default;
        if (awaits == BootstrapWait.Consent)
        {
            Poll(now, facts);
        }
    }

    /// <summary>Gets the plan to which this node consents, and promises to keep to it. Empty if there is none.</summary>
    /// <remarks>A search for copies uses the same request. It gets no consent, because the promise would delay the next plan.</remarks>
    public Guid Answer(Instant now, RegisterCopyRequest request)
    {
        var hasPlan = _plan.Id != Guid.Empty && now < _plan.Until && _plan.Register == context.Client.Register;
        if (request.Tag <= FirstTag || !hasPlan || !MayGive(now, _plan.Id))
        {
            return Guid.Empty;
        }

        _promise = (_plan.Id, now + PromiseTime);
        return _plan.Id;
    }

    public void OnReply(RegisterCopy reply)
    {
        if (reply.Tag == _poll.Tag && reply.Consent == _poll.Id)
        {
            _consenting.Add(reply.From.Node);
        }
    }

    private void Poll(Instant now, NodeListStatus facts)
    {
        if (_poll.Id != facts.Plan || now >= _poll.Until)
        {
            _poll = (facts.Plan, _poll.Tag + 1, now + PollTime);
            _consenting.Clear();
        }

        if (now >= _askAt)
        {
            _askAt = now + context.Setup.QuorumRecoveryTiming.RetryInterval;
            var request = new RegisterCopyRequest(WantsValue: false) { Register = new RegisterId(facts.Plan, 0), Tag = _poll.Tag };
            foreach (var peer in facts.Unconsenting.Where(static peer => peer.Announcement is not null))
            {
                context.Outbox.Requests.Add((peer.Id, request with { To = new AcceptorId(peer.Id, peer.Announcement!.ReplicaId) }));
            }
        }
    }
}
