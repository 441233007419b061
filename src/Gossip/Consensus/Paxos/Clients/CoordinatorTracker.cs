using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// What a <see cref="RegisterClient"/> believes about the coordinator: which node it is, how long it takes, and when its silence means that another voter
/// should take over. A wrong guess costs only time. Pure (no I/O or clocks).
/// </summary>
internal sealed class CoordinatorTracker(ClientTiming timing, IClientNetwork? network)
{
    /// <summary>
    /// The minimum time from the last answer to the next probe, as a multiple of the average duration of a round. It keeps probes from saturating slow disks.
    /// </summary>
    private const int RoundsBetweenProbes = 16;

    /// <summary>A first attempt takes at most one part in so many of a change's time, so that a short lease or timeout outlasts a takeover too.</summary>
    private const int PartsOfTimeout = 5;

    /// <summary>Like <see cref="PartsOfTimeout"/>, for the wait that may follow the first attempt.</summary>
    private const int PartsOfPatience = 3;

    /// <summary>
    /// How long the coordinator may stay silent, per pending change, before another voter is asked to take over. The limit grows with the number of changes,
    /// because a burst of hundreds can take a second on a busy CPU.
    /// </summary>
    private static readonly TimeSpan SilencePerChange = TimeSpan.FromMilliseconds(4);

    /// <summary>The voters whose connections have failed or ended, and that have not answered since.</summary>
    private readonly HashSet<NodeId> _unreachable = [];
    private TimeSpan _averageDuration;

    /// <summary>The presumed coordinator, or none.</summary>
    public NodeId Node { get; set; }

    /// <summary>When a coordinator last answered.</summary>
    public Instant AnsweredAt { get; private set; }

    /// <summary>
    /// The shortest timeout of an attempt, which grows with the average duration of a change. With a fixed timeout, overloaded voters would be asked to
    /// take over again and again, which would add to their load.
    /// </summary>
    public TimeSpan ShortestTimeout =>
        TimeSpan.Clamp(2 * _averageDuration, timing.Timeout, TimeSpan.Max(timing.Timeout, timing.TimeoutMax));

    /// <summary>Gets the wait before a takeover, for a change that may take so long in all.</summary>
    public TimeSpan GetTakeoverTimeout(TimeSpan budget) => TimeSpan.Min(timing.TakeoverTimeout, budget.DividedBy(PartsOfTimeout));

    /// <summary>Gets the further time that an overdue change waits if this node's own links may be the trouble. Only a caller can be in a hurry.</summary>
    public TimeSpan GetPatience(PendingChange pending) => pending.Ticket == CoordinatorTakeover.InternalTicket
        ? timing.Patience
        : TimeSpan.Min(timing.Patience, pending.Budget.DividedBy(PartsOfPatience));

    /// <summary>Gets how long to wait for the target of a change.</summary>
    public TimeSpan GetTimeout(PendingChange pending) => HasFailed(pending.Target) ? pending.Backoff : pending.AttemptTimeout;

    /// <summary>A crashed container refuses no connection, but has closed those that it had.</summary>
    public bool HasFailed(NodeId node) => _unreachable.Contains(node) || network?.IsPresent(node) == false;

    public void OnEpochChanged(Configuration configuration)
    {
        Node = default;
        _unreachable.RemoveWhere(node => !configuration.HasVoterOn(node));
    }

    public void OnUnreachable(NodeId node, Configuration? configuration)
    {
        Forget(node);
        if (configuration?.HasVoterOn(node) == true)
        {
            _unreachable.Add(node);
        }
    }

    /// <summary>Returns whether the node counted as unreachable.</summary>
    public bool OnReachable(NodeId node) => _unreachable.Remove(node);

    public bool MayProbe(Instant now) => now - AnsweredAt >= RoundsBetweenProbes * _averageDuration;

    public void OnAnswer(Instant now, NodeId from)
    {
        Node = from;
        AnsweredAt = now;
    }

    /// <summary>Adds the duration of a change to a moving average, as for the round-trip time in RFC 6298.</summary>
    public void OnCompleted(TimeSpan duration) => _averageDuration += (duration - _averageDuration).DividedBy(8);

    public void Forget(NodeId node)
    {
        if (Node == node)
        {
            Node = default;
        }
    }

    /// <summary>
    /// Whether the target of an unanswered change is probably still working: it has decided other changes since, or has just received a burst. It is then
    /// overloaded, or a message was lost, and a takeover would only add to the voters' load. An urgent change never waits behind others, so for that change
    /// only a recent answer shows that the target works.
    /// </summary>
    public bool IsOnlySlow(Instant now, PendingChange pending, int pendingCount, Configuration? configuration)
    {
        var coordinator = Node.IsNone && configuration is not null ? configuration.Acceptors[0].Node : Node;
        if (pending.Target != coordinator)
        {
            return false;
        }

        if (pending.IsUrgent)
        {
            return AnsweredAt + pending.AttemptTimeout > now;
        }

        return AnsweredAt > pending.SentAt || now - pending.SentAt < pendingCount * SilencePerChange;
    }

    /// <summary>Whether another coordinator than the target of a change has answered since the change was sent.</summary>
    public bool HasMovedOn(PendingChange pending) => !Node.IsNone && Node != pending.Target && AnsweredAt > pending.SentAt;

    /// <summary>Gets the presumed coordinator, or else the first voter.</summary>
    public NodeId GetTarget(Configuration configuration) => Node.IsNone ? configuration.Acceptors[0].Node : Node;
}
