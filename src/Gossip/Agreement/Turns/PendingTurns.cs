namespace Gossip.Agreement;

/// <summary>
/// Tracks the turns that callers on this node are waiting for or hold. A turn lets one caller at a time read and then write (see <see cref="TurnQueue"/>). A
/// caller whose deadline passes continues without a turn. Pure (no I/O or clocks).
/// </summary>
internal sealed class PendingTurns(NodeInstance self, AgreementOutbox outbox)
{
    private readonly Dictionary<ulong, (long Ticket, long Deadline, NodeId Asked)> _waiting = [];
    private readonly Dictionary<ulong, NodeId> _held = [];
    private ulong _lastNumber;

    public long NextDeadline => _waiting.Count == 0 ? long.MaxValue : _waiting.Values.Min(request => request.Deadline);

    /// <summary>Requests a turn from <paramref name="node"/>. If no node is given, the caller continues at once without a turn.</summary>
    public void Request(long ticket, long deadline, NodeId node)
    {
        if (node.IsNone)
        {
            Finish(ticket, 0);
            return;
        }

        var turn = new Turn(self, ++_lastNumber);
        _waiting.Add(turn.Number, (ticket, deadline, node));
        outbox.Turns.Add((node, new TurnMessage(TurnStep.Request, turn)));
    }

    /// <summary>Handles a granted turn. If its caller has stopped waiting, the turn ends at once.</summary>
    public void OnGrant(NodeId from, Turn turn)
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
            outbox.Turns.Add((node, new TurnMessage(TurnStep.End, new Turn(self, number))));
        }
    }

    /// <summary>Handles a node that cannot be reached. Callers that asked that node for a turn continue without a turn.</summary>
    public void OnUnreachable(NodeId node) => Release(request => request.Asked == node);

    /// <summary>Handles a change of the members. Callers that asked a node that has died or left continue without a turn.</summary>
    public void OnPeers(Func<NodeId, bool> isPresent) => Release(request => !isPresent(request.Asked));

    public void OnTick(long now) => Release(request => request.Deadline <= now);

    public void Stop() => Release(static _ => true);

    private void Release(Func<(long Ticket, long Deadline, NodeId Asked), bool> predicate)
    {
        foreach (var (number, request) in _waiting.Where(request => predicate(request.Value)).ToArray())
        {
            _waiting.Remove(number);
            Finish(request.Ticket, 0);
            outbox.Turns.Add((request.Asked, new TurnMessage(TurnStep.End, new Turn(self, number))));
        }
    }

    private void Finish(long ticket, ulong number) => outbox.GrantedTurns.Add((ticket, number));
}
