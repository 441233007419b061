namespace Gossip.Agreement;

/// <summary>
/// What a <see cref="RegisterClient"/> believes about the coordinator: which node it is, how long it takes, and when its silence means that another voter
/// should take over. A wrong guess costs only time. Pure (no I/O or clocks).
/// </summary>
internal sealed class CoordinatorGuess(ClientTiming timing)
{
    /// <summary>
    /// The minimum time from the last answer to the next probe, as a multiple of the average duration of a round. It keeps probes from saturating slow disks.
    /// </summary>
    private const int RoundsBetweenProbes = 16;

    /// <summary>
    /// How long the coordinator may stay silent, per pending change, before another voter is asked to take over. The limit grows with the number of changes,
    /// because a burst of hundreds can take a second on a busy CPU.
    /// </summary>
    private static readonly long SilenceTicksPerChange = TimeSpan.FromMilliseconds(4).Ticks;

    private long _averageDuration;

    /// <summary>The presumed coordinator, or none.</summary>
    public NodeId Node { get; set; }

    /// <summary>When a coordinator last answered.</summary>
    public long AnsweredAt { get; private set; }

    /// <summary>
    /// The timeout of a change's first attempt, which grows with the average duration of a change. With a fixed timeout, overloaded voters would be asked to
    /// take over again and again, which would add to their load.
    /// </summary>
    public TimeSpan InitialTimeout =>
        TimeSpan.FromTicks(Math.Clamp(2 * _averageDuration, timing.Timeout.Ticks, Math.Max(timing.Timeout.Ticks, timing.TimeoutMax.Ticks)));

    public bool MayProbe(long now) => now - AnsweredAt >= RoundsBetweenProbes * _averageDuration;

    public void OnAnswer(long now, NodeId from)
    {
        Node = from;
        AnsweredAt = now;
    }

    /// <summary>Adds the duration of a change to a moving average, as for the round-trip time in RFC 6298.</summary>
    public void OnCompleted(long duration) => _averageDuration += (duration - _averageDuration) / 8;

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
    public bool IsOnlySlow(long now, PendingChange pending, int pendingCount, Configuration? configuration)
    {
        var coordinator = Node.IsNone && configuration is not null ? configuration.Acceptors[0].Node : Node;
        if (pending.Target != coordinator)
        {
            return false;
        }

        if (pending.IsUrgent)
        {
            return AnsweredAt + pending.AttemptTimeout.Ticks > now;
        }

        return AnsweredAt > pending.SentAt || now - pending.SentAt < pendingCount * SilenceTicksPerChange;
    }

    /// <summary>
    /// Chooses the node to send a change to: normally the presumed coordinator. With <paramref name="takeOver"/>, chooses the voter after the one that was
    /// asked last, so that all voters are tried in turn.
    /// </summary>
    public NodeId ChooseTarget(Configuration configuration, NodeId askedLast, bool takeOver)
    {
        var voters = configuration.Acceptors;
        if (!takeOver)
        {
            return Node.IsNone ? voters[0].Node : Node;
        }

        for (var i = 0; i < voters.Length; i++)
        {
            if (voters[i].Node == askedLast)
            {
                return voters[(i + 1) % voters.Length].Node;
            }
        }

        return voters[0].Node;
    }
}
