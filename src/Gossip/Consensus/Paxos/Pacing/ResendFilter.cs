namespace Gossip.Paxos;

/// <summary>
/// Keeps the resend timers from queuing data behind its own first copy. A repeated request is held back, and a small <em>fence</em> is sent in its place. A
/// connection keeps the order, so if the fence is answered first, the request or its reply was lost. Only then is it sent again. Pure (no I/O or clocks).
/// </summary>
/// <remarks>The filter only delays and drops messages, which Paxos allows. Nodes of all versions answer the fences.</remarks>
internal sealed class ResendFilter(NodeId self, List<(NodeId To, AcceptorRequest Request)> outgoing)
{
    /// <summary>The tags of fences lie between those of the proposer and that of the <see cref="StandbyReplica"/>.</summary>
    private const ulong FirstTag = StandbyReplica.Tag / 2;

    /// <summary>Bounds the reads that are remembered for a silent node.</summary>
    private const int MaxUnanswered = 32;

    private readonly Dictionary<NodeId, Link> _links = [];
    private ulong _lastTag = FirstTag;

    public static bool AnswersFence(AcceptorReply reply) => reply is not HeartbeatReply && reply.Tag is > FirstTag and < StandbyReplica.Tag;

    /// <summary>Replaces the repeats among the outgoing requests, from an index on.</summary>
    public void Filter(int first)
    {
        for (var i = first; i < outgoing.Count; i++)
        {
            var (to, request) = outgoing[i];
            if (to != self)
            {
                outgoing[i] = (to, Filter(to, request));
            }
        }
    }

    public void OnReply(NodeId from, AcceptorReply reply)
    {
        if (!_links.TryGetValue(from, out var link))
        {
            return;
        }

        if (reply is Accepted or Rejected or MissingBaseReply && reply.Tag >= link.LargeRound)
        {
            link.LargeRound = null;
        }

        for (var i = link.Unanswered.Count - 1; i >= 0; i--)
        {
            var sent = link.Unanswered[i];
            if (sent.Repeat is { } repeat && reply.Tag == sent.FenceTag)
            {
                link.Unanswered.RemoveAt(i);
                outgoing.Add((from, repeat));
            }
            else if (ResendRules.IsAnsweredBy(sent.Request, reply))
            {
                link.Unanswered.RemoveAt(i);
            }
        }
    }

    /// <summary>Handles a connection that has ended or was replaced. The next repeat needs no fence.</summary>
    public void OnConnectionLost(NodeId node) => _links.Remove(node);

    /// <summary>Forgets the requests to absent members, which can hold whole values.</summary>
    public void RetainWhere(Func<NodeId, bool> isPresent)
    {
        foreach (var node in _links.Keys.Where(node => !isPresent(node)))
        {
            _links.Remove(node);
        }
    }

    public int GetUnansweredBytes(NodeId node) => _links.GetValueOrDefault(node)?.Unanswered.Sum(static sent => ResendRules.SizeOf(sent.Request)) ?? 0;

    private AcceptorRequest Filter(NodeId to, AcceptorRequest request)
    {
        var link = _links.GetValueOrDefault(to);
        if (request is Accept && link?.LargeRound is not null)
        {
            request = request with { KeepsOrder = true }; // otherwise the voter would ask for the large round again
        }

        if (!ResendRules.IsCostly(request))
        {
            return request;
        }

        if (link is null)
        {
            link = new Link();
            _links.Add(to, link);
        }

        foreach (var sent in link.Unanswered)
        {
            if (ResendRules.Repeats(request, sent.Request))
            {
                sent.Repeat = request;
                return ResendRules.CreateFence(request) with { Tag = sent.FenceTag, KeepsOrder = true };
            }
        }

        link.Add(new SentRequest(request, ++_lastTag));
        return request;
    }

    private sealed record SentRequest(AcceptorRequest Request, ulong FenceTag)
    {
        /// <summary>The latest repeat, which waits for the reply to a fence.</summary>
        public AcceptorRequest? Repeat { get; set; }
    }

    private sealed class Link
    {
        public List<SentRequest> Unanswered { get; } = [];

        /// <summary>The tag of the last accept request that is too large for the bypass, until the voter has replied to it or to a later one.</summary>
        public ulong? LargeRound { get; set; }

        public void Add(SentRequest sent)
        {
            // Only reads run side by side. Any other request ends the repeats of the one before it.
            if (sent.Request is not (Query or Inquiry))
            {
                Unanswered.RemoveAll(earlier => earlier.Request.GetType() == sent.Request.GetType());
            }

            if (Unanswered.Count == MaxUnanswered)
            {
                Unanswered.RemoveAt(Unanswered.FindIndex(static earlier => earlier.Request is Query or Inquiry));
            }

            if (sent.Request is Accept accept && accept.Delta.SizeHint + accept.Metadata.Length > SlowLinkLimits.SmallBytes)
            {
                LargeRound = accept.Tag;
            }

            Unanswered.Add(sent);
        }
    }
}
