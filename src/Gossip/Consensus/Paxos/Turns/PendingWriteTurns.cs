using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Tracks the turns that callers on this node are waiting for or hold. A turn lets one caller at a time read and then write (see <see cref="WriteTurnQueue"/>).
/// A caller whose deadline passes continues without a turn. Pure (no I/O or clocks).
/// </summary>
internal sealed class PendingWriteTurns(NodeInstance self, PaxosOutbox outbox)
{
    /// <summary>
    /// How long a voter is skipped after a request could not reach it. Gossip may still show that voter as alive, if only its link to this node is cut. Each
    /// caller would then wait for the connection attempt to fail.
    /// </summary>
    public static readonly TimeSpan SkipTime = TimeSpan.FromSeconds(30);

    private readonly Dictionary<ulong, (Ticket Ticket, Instant Deadline, NodeId Asked)> _waiting = [];
    private readonly Dictionary<ulong, NodeId> _held = [];
    private (NodeId Voter, Instant Until) _skipped;
    private ulong _lastNumber;

    public Instant NextDeadline => _waiting.Count == 0 ? Instant.Never : _waiting.Values.Min(request => request.Deadline);

    /// <summary>
    /// Requests a turn from the first of <paramref name="voters"/> that has not just been unreachable. If there is no such voter, the caller continues at once
    /// without a turn.
    /// </summary>
    public void Request(Instant now, Ticket ticket, Instant deadline, IEnumerable<NodeId> voters)
    {
        var node = voters.FirstOrDefault(voter => voter != _skipped.Voter || now >= _skipped.Until);
        if (node.IsNone)
        {
            Finish(ticket, 0);
            return;
        }

        var turn = new WriteTurn(self, ++_lastNumber);
        _waiting.Add(turn.Number, (ticket, deadline, node));
        outbox.Turns.Add((node, new TurnMessage(TurnStep.Request, turn)));
    }

    /// <summary>Handles a granted turn. If its caller has stopped waiting, the turn ends at once.</summary>
    public void OnGrant(NodeId from, WriteTurn turn)
    {
        if (_waiting.Remove(turn.Number, out var request))
        {
            _held[turn.Number] = from;
            Finish(request.Ticket, turn.Number);
        }
        else
        {
            outbox.Turns.Add((from, new TurnMessage(TurnStep.End, turn)));
        }
    }

    /// <summary>Ends a turn after its caller has finished.</summary>
    public void End(ulong number)
    {
        if (_held.Remove(number, out var node))
        {
            outbox.Turns.Add((node, new TurnMessage(TurnStep.End, new WriteTurn(self, number))));
        }
    }

    /// <summary>Handles a node that cannot be reached. Callers that asked that node for a turn continue without a turn.</summary>
    public void OnUnreachable(Instant now, NodeId node)
    {
        if (_waiting.Values.Any(request => request.Asked == node))
        {
            _skipped = (node, now + SkipTime);
            Release(request => request.Asked == node);
        }
    }

    /// <summary>Handles a change of the members. Callers that asked a node that has died or left continue without a turn.</summary>
    public void OnPeers(Func<NodeId, bool> isPresent) => Release(request => !isPresent(request.Asked));

    public void OnTick(Instant now) => Release(request => request.Deadline <= now);

    public void Stop() => Release(static _ => true);

    private void Release(Func<(Ticket Ticket, Instant Deadline, NodeId Asked), bool> predicate)
    {
        foreach (var (number, request) in _waiting.Where(request => predicate(request.Value)).ToArray())
        {
            _waiting.Remove(number);
            Finish(request.Ticket, 0);
            outbox.Turns.Add((request.Asked, new TurnMessage(TurnStep.End, new WriteTurn(self, number))));
        }
    }

    private void Finish(Ticket ticket, ulong number) => outbox.GrantedTurns.Add((ticket, number));
}
