using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>A change that has not been answered yet.</summary>
internal sealed class PendingChange(ChangeId id, ReadOnlyMemory<byte> body, Ticket ticket, Instant deadline)
{
    /// <summary>The ticket of the empty change that the client itself sends after an inconclusive read.</summary>
    public static readonly Ticket ConfirmationTicket = Ticket.None;

    /// <summary>The number of urgent changes that may overlap. The holder of a lease sends the next renewal after that part of a timeout.</summary>
    public const int UrgentOverlap = 2;

    /// <summary>
    /// The maximum number of redirects before the client pauses. It prevents a busy loop among nodes that redirect to each other, or that are all down.
    /// </summary>
    private const int MaxRedirects = 3;

    /// <summary>The nodes that have a copy of the change or may still get one, and have not answered it.</summary>
    private readonly List<(NodeId To, Instant SentAt)> _copies = new(1);

    public ChangeId Id { get; } = id;

    public ReadOnlyMemory<byte> Body { get; } = body;

    public Ticket Ticket { get; } = ticket;

    public Instant Deadline { get; } = deadline;

    public Instant BeganAt { get; init; }

    /// <summary>See <see cref="Proposal.After"/>. Once it is a serial, all retries must keep it.</summary>
    public long After { get; set; }

    /// <summary>See <see cref="Proposal.ReadQueries"/>.</summary>
    public ReadQueries? ReadQueries { get; init; }

    public NodeId Target { get; set; }

    /// <summary>Whether the change goes ahead of all others, as the renewal of a lease does.</summary>
    public bool IsUrgent { get; init; }

    /// <summary>The time within which the caller wants the answer. The waits before a takeover are parts of it.</summary>
    public TimeSpan Budget => (Deadline - BeganAt).DividedBy(IsUrgent ? UrgentOverlap : 1);

    public bool IsSent { get; set; }

    /// <summary>Whether its latest copy could not take the bypass. Only <see cref="PendingChanges"/> sets it.</summary>
    public bool KeepsOrder { get; set; }

    /// <summary>When the current attempt began.</summary>
    public Instant SentAt { get; set; }

    /// <summary>
    /// Whether the retry is being delayed, because a proposer was busy or was not the coordinator. No node is working on the change during the pause.
    /// </summary>
    public bool IsPausing { get; set; }

    /// <summary>Whether the current attempt asks its target to take over.</summary>
    public bool TakesOver { get; set; }

    public bool TakeOverOnRetry { get; set; }

    public Instant RetryAt { get; set; }

    /// <summary>The least time that each target gets. It does not double, because a change may have to pass several silent voters.</summary>
    public TimeSpan MinTimeout { get; set; }

    /// <summary>The timeout that doubles after each unanswered attempt.</summary>
    public TimeSpan Backoff { get; set; }

    /// <summary>The timeout of the next attempt.</summary>
    public TimeSpan AttemptTimeout => Backoff > MinTimeout ? Backoff : MinTimeout;

    /// <summary>The number of redirects since the last pause or timeout.</summary>
    public int Redirects { get; set; }

    public bool MayRedirect => Redirects < MaxRedirects;

    /// <summary>Since when the change would prefer another target, because its own makes no progress.</summary>
    public Instant OverdueSince { get; private set; } = Instant.Never;

    public bool IsOverdue => OverdueSince != Instant.Never;

    public void MarkOverdue(Instant now) => OverdueSince = Instant.Min(OverdueSince, now);

    public void ClearOverdue() => OverdueSince = Instant.Never;

    /// <summary>Whether an urgent change has used up its budget. The duration of the next renewal then covers the further wait.</summary>
    public bool IsReplaced(Instant now) => IsUrgent && now - BeganAt >= Budget;

    public bool IsWaitingFor(NodeId node) => Target == node && !IsPausing;

    public bool HasCopyAt(NodeId node) => _copies.Exists(copy => copy.To == node);

    public void AddCopy(NodeId node, Instant now) => _copies.Add((node, now));

    /// <summary>Forgets the copies for a node that are answered or lost.</summary>
    public void RemoveCopies(NodeId node) => RemoveCopies(node, sentBefore: Instant.Never);

    public void RemoveCopies(NodeId node, Instant sentBefore) => _copies.RemoveAll(copy => copy.To == node && copy.SentAt < sentBefore);
}
