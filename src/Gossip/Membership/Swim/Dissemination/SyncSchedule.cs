using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>Decides when <see cref="AntiEntropy"/> starts a view exchange: periodically, sooner after changes, and after a missed change.</summary>
internal sealed class SyncSchedule(EngineContext context)
{
    /// <summary>
    /// The minimum time between two exchanges caused by gaps, in gossip intervals. It is also the average delay between a change and the next exchange.
    /// </summary>
    public const int GapSpacing = 4;

    /// <summary>
    /// The number of gossip rounds that the queued rumours must fill to count as a backlog. View exchanges then spread changes faster than rumours do.
    /// </summary>
    /// <remarks>
    /// With such a backlog, a member receives only (fanout · packet size / statement size) statements per round, most of them twice. By contrast, one view
    /// exchange can double what each of its two nodes knows.
    /// </remarks>
    private const int BacklogRounds = 4;

    /// <summary>The estimated size in bytes of a statement about a member.</summary>
    private const int StatementBytes = 48;

    /// <summary>
    /// Limits how many times per sync interval a change can shorten the wait for the next exchange. Without this limit, constant changes could make the
    /// exchanges cost more than the rumours.
    /// </summary>
    private const int MaxResetsPerSyncInterval = 3;

    private Instant _nextPeriodic = Instant.Never;
    private TimeSpan _wait; // the average time between two periodic exchanges; 0 while they are stopped
    private long _seenChanges; // the value of Rumours.Changes when the wait was last shortened
    private Instant _earliestReset = Instant.LongAgo;
    private Instant _earliestGapExchange = Instant.LongAgo;
    private NodeEndpoint _gapPeer;

    public Instant NextDeadline => _gapPeer.IsNone ? _nextPeriodic : Instant.Min(_nextPeriodic, _earliestGapExchange);

    /// <summary>Starts the periodic exchanges. The first wait is short, because a new node has missed the rumours that spread while it was joining.</summary>
    public void Start()
    {
        _wait = ShortestWait;
        _nextPeriodic = context.Now.Time + WithJitter(_wait);
    }

    public void Stop()
    {
        _wait = TimeSpan.Zero;
        _nextPeriodic = Instant.Never;
        _gapPeer = default;
    }

    /// <summary>Plans an exchange with <paramref name="peer"/>, because this node missed a change.</summary>
    public void OnGap(in NodeEndpoint peer) => _gapPeer = peer;

    public void ShortenAfterChanges()
    {
        var now = context.Now.Time;
        var isResetDue = _seenChanges != context.Rumours.Changes && now >= _earliestReset;
        if (_wait > ShortestWait && (IsBacklogged || isResetDue))
        {
            _seenChanges = context.Rumours.Changes;
            _earliestReset = now + context.Timing.SyncInterval.DividedBy(MaxResetsPerSyncInterval);
            _wait = ShortestWait;
            _nextPeriodic = Instant.Min(_nextPeriodic, now + WithJitter(_wait));
        }
    }

    public bool TryTakeGapExchange(out NodeEndpoint peer)
    {
        peer = _gapPeer;
        if (peer.IsNone || context.Now.Time < _earliestGapExchange)
        {
            return false;
        }

        _earliestGapExchange = context.Now.Time + (context.Timing.GossipInterval * GapSpacing);
        _gapPeer = default;
        return true;
    }

    public bool TryTakePeriodicExchange()
    {
        if (context.Now.Time < _nextPeriodic)
        {
            return false;
        }

        _wait = TimeSpan.Min(_wait * 2, context.Timing.SyncInterval);
        _nextPeriodic = context.Now.Time + WithJitter(_wait);
        return true;
    }

    private bool IsBacklogged =>
        context.Rumours.System.Count * StatementBytes > context.Options.MaxDatagramSize * context.Timing.GossipFanout * BacklogRounds;

    /// <summary>
    /// The wait before the first exchange after a change. It is short, so that a member that missed the rumour catches up soon. Each exchange then doubles
    /// the wait, as in Trickle (Levis et al. 2004, RFC 6206).
    /// </summary>
    private TimeSpan ShortestWait => context.Timing.GossipInterval * GapSpacing;

    /// <summary>Returns a random time between 0.5 and 1.5 periods, so that nodes that started together do not act in lockstep.</summary>
    private TimeSpan WithJitter(TimeSpan period) => period.DividedBy(2) + context.Random.NextDuration(period);
}
