using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>The changes that a <see cref="RegisterClient"/> has not sent yet, in the order of their requests. No operation visits all of them.</summary>
internal sealed class ChangeBacklog
{
    private readonly SortedDictionary<long, BackloggedChange> _changes = [];
    private readonly SortedSet<(Instant Deadline, long Order)> _deadlines = [];
    private long _lastOrder;

    public int Count => _changes.Count;

    public Instant NextDeadline => Count == 0 ? Instant.Never : _deadlines.Min.Deadline;

    public void Add(BackloggedChange change)
    {
        _changes.Add(++_lastOrder, change);
        _deadlines.Add((change.Deadline, _lastOrder));
    }

    public BackloggedChange TakeOldest() => Take(_changes.Keys.First());

    /// <summary>Removes the change whose deadline is <see cref="NextDeadline"/>.</summary>
    public BackloggedChange TakeNextDue() => Take(_deadlines.Min.Order);

    private BackloggedChange Take(long order)
    {
        var change = _changes[order];
        _changes.Remove(order);
        _deadlines.Remove((change.Deadline, order));
        return change;
    }
}

/// <summary>A change that waits until its client has capacity for it.</summary>
internal sealed record BackloggedChange(Ticket Ticket, ReadOnlyMemory<byte> Body, Instant RequestedAt, Instant Deadline);
