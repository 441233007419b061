using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>One query of <see cref="ClientReads"/>. Its replies still count after a retry has begun, because a large answer can outlast any timeout.</summary>
/// <param name="Query">Judges the replies.</param>
/// <param name="Tag">The tag of the requests, which rises from one attempt to the next.</param>
/// <param name="StartedAt">When the requests were first sent.</param>
/// <param name="Asked">The tickets of the reads whose questions were sent, in their order.</param>
internal sealed record ReadAttempt(QuorumRead Query, ulong Tag, Instant StartedAt, Ticket[] Asked)
{
    /// <summary>The requests that have no reply yet.</summary>
    public List<AcceptorRequest> Unanswered { get; } = [];

    public IEnumerable<AcceptorId> Silent => Unanswered.Select(static request => request.To);

    public bool AwaitsData => Silent.Contains(Query.DataSource);

    public void OnReply(AcceptorId from) => Unanswered.RemoveAll(request => request.To == from);
}
