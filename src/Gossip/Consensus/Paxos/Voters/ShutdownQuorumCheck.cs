using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Decides whether a node can stop without being replaced as a voter. It can if a majority of the acceptors keeps running. Pure (no I/O or clocks).
/// </summary>
/// <remarks>
/// The node asks the acceptors directly, because gossip may lag. If several nodes stop together, the last one to ask either learns that the others are leaving,
/// or gets no answer. Enough acceptors must answer twice in a row that they are staying. The second query is needed because a new voter list that depends on
/// this node may be about to take effect.
/// </remarks>
internal sealed class ShutdownQuorumCheck(VoterTiming timing)
{
    /// <summary>
    /// The first tag (the number that matches a reply to its request) of this class's queries. It lies above the proposer's tags and below the tags of reads,
    /// so that the replies can be told apart.
    /// </summary>
    private const ulong FirstTag = ClientReads.FirstTag / 2;

    private readonly HashSet<AcceptorId> _staying = [];
    private readonly HashSet<AcceptorId> _leaving = [];
    private RegisterId _register;
    private ulong _tag = FirstTag;
    private bool _isSecondQuery;
    private Instant _deadline;
    private Instant? _openingDeadline;

    /// <summary>The time of the next check.</summary>
    public Instant NextDeadline { get; private set; }

    /// <summary>Handles a reply. The reply says whether the acceptor is also leaving.</summary>
    public void OnReply(Instant now, AcceptorReply reply)
    {
        if (reply is not QueryReply report || report.Tag != _tag)
        {
            return;
        }

        if (report.IsLeaving)
        {
            _leaving.Add(report.From);
        }
        else if (report.IsCatchingUp)
        {
            _deadline = now + timing.CatchUpTimeout; // the acceptor stays, but writes would wait for it if this node stopped now
        }
        else
        {
            _staying.Add(report.From);
        }
    }

    /// <summary>Handles an acceptor that is still opening its storage. It gets some time, because to replace this node now could leave one voter.</summary>
    public void OnOpening(Instant now) => _openingDeadline ??= now + timing.CatchUpTimeout;

    /// <summary>Whether an acceptor reported that it is leaving.</summary>
    public bool IsLeaving(AcceptorId acceptor) => _leaving.Contains(acceptor);

    /// <summary>Counts the replies so far, and queries the acceptors when the next check is due.</summary>
    /// <param name="now">The time.</param>
    /// <param name="register">The register and its current epoch.</param>
    /// <param name="needed">The number of acceptors that must stay.</param>
    /// <param name="others">The other acceptors that are present.</param>
    /// <param name="requests">Receives the requests.</param>
    /// <returns>True if enough acceptors are staying, false if too few are, and null if that is not known yet.</returns>
    public bool? Update(
        Instant now, RegisterId register, int needed, IReadOnlyCollection<AcceptorId> others, List<(NodeId To, AcceptorRequest Request)> requests)
    {
        if (register != _register)
        {
            _register = register;
            _isSecondQuery = false;
            _deadline = now + timing.ShutdownCheckTimeout;
            NextDeadline = now;
            _staying.Clear();
            _leaving.Clear();
        }

        var hasTimedOut = now >= Instant.Max(_deadline, _openingDeadline ?? _deadline);
        if (hasTimedOut || others.Count(acceptor => !IsLeaving(acceptor)) < needed)
        {
            return false;
        }

        var areEnough = _staying.Count >= needed;
        if (areEnough && _isSecondQuery)
        {
            return true;
        }

        if (now >= NextDeadline)
        {
            NextDeadline = now + timing.ShutdownCheckPeriod;
            _isSecondQuery = areEnough;
            _staying.Clear();
            _tag++;
            foreach (var acceptor in others)
            {
                requests.Add((acceptor.Node, new Query(Position.None, WantsDelta: false) { Register = register, To = acceptor, Tag = _tag }));
            }
        }

        return null;
    }
}
