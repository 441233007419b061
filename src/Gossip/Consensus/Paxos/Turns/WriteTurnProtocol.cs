using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Both sides of <see cref="ITableClient.TakeTurnAsync"/>. A turn is an advisory write permit: <see cref="PendingWriteTurns"/> requests it, and the
/// <see cref="WriteTurnQueue"/> of one voter grants it. Pure (no I/O or clocks).
/// </summary>
internal sealed class WriteTurnProtocol(PaxosContext context)
{
    private readonly WriteTurnQueue _queue = new(context.Outbox);
    private readonly PendingWriteTurns _pending = new(context.Setup.Self, context.Outbox);

    public Instant NextDeadline => Instant.Min(_queue.NextDeadline, _pending.NextDeadline);

    /// <summary>Asks the first voter that is present for a turn to read and then write.</summary>
    /// <remarks>All nodes must ask the same voter. They cannot ask the coordinator, because a node learns of it only from its first write.</remarks>
    public void Request(Instant now, Ticket ticket, Instant deadline)
    {
        var voters = context.Configuration?.Acceptors ?? [];
        _pending.Request(now, ticket, deadline, voters.Select(static voter => voter.Node).Where(context.IsPresent));
    }

    public void End(ulong number) => _pending.End(number);

    public void OnMessage(Instant now, NodeId from, TurnMessage message)
    {
        switch (message.Step)
        {
            case TurnStep.Request when message.Turn.Owner.Id == from:
                _queue.Request(now, message.Turn);
                break;
            case TurnStep.End when message.Turn.Owner.Id == from:
                _queue.End(now, message.Turn);
                break;
            case TurnStep.Grant when message.Turn.Owner == context.Setup.Self:
                _pending.OnGrant(from, message.Turn);
                break;
        }
    }

    public void OnPeers() => _pending.OnPeers(context.IsPresent);

    public void OnUnreachable(Instant now, NodeId node) => _pending.OnUnreachable(now, node);

    public void OnTick(Instant now)
    {
        _queue.OnTick(now);
        if (now >= _pending.NextDeadline)
        {
            _pending.OnTick(now);
        }
    }

    public void Stop() => _pending.Stop();
}
