using Gossip.Primitives;

namespace Gossip.Coordination;

/// <summary>The operations that a <see cref="LockClient"/> has sent, each with the callback for its result. The result is null after a timeout.</summary>
internal sealed class LockOperations(LockOutbox outbox)
{
    /// <summary>How long an operation other than a renewal may take. After that, it is sent again if it is still needed.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly Dictionary<Ticket, Action<Moment, CoordinationResult?>> _callbacks = [];

    /// <summary>The ticket that the next operation gets.</summary>
    public Ticket NextTicket { get; private set; } = Ticket.None.Next();

    public void Send(in Moment now, CoordinationChange change, TimeSpan timeout, Action<Moment, CoordinationResult?> callback)
    {
        _callbacks.Add(NextTicket, callback);
        outbox.Changes.Add((NextTicket, change, now.Time + timeout));
        NextTicket = NextTicket.Next();
    }

    /// <summary>Ends an operation, and returns its callback. Returns null if the operation has already ended.</summary>
    public Action<Moment, CoordinationResult?>? Take(Ticket ticket) => _callbacks.Remove(ticket, out var callback) ? callback : null;
}
