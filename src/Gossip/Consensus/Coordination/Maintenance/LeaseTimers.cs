using System.Collections.Immutable;
using Gossip.Primitives;

namespace Gossip.Coordination;

/// <summary>The coordinator's timers for the expiry of leases, and for the end of a successor's <see cref="CoordinationState.Pause"/>. Pure.</summary>
/// <remarks>
/// A lease always expires for its holder first. The holder measures the lease from when it sent its last confirmed renewal. The coordinator measures it from
/// when the last renewal arrived, which is later. A new coordinator continues the timers in the <see cref="TimerSnapshot"/> of the latest round, which covers
/// all confirmed renewals. It restarts all other timers. That is safe too, because a majority accepted each confirmed renewal before promising the new ballot.
/// </remarks>
internal sealed class LeaseTimers
{
    /// <summary>The largest number of leases in a timer snapshot. It keeps the messages of a round small.</summary>
    private const int MaxNotedLeases = 32;

    /// <summary>The interval at which the coordinator checks the time.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// The longest normal gap between two checks. A longer gap means that the process was paused, or that there was no coordinator. Renewals could not be
    /// processed meanwhile, so the rest of the gap is added to all leases.
    /// </summary>
    private static readonly TimeSpan LongestGap = TimeSpan.FromMilliseconds(600);

    private readonly Dictionary<long, TimeSpan> _renewedAt = [];

    /// <summary>The leases for the next timer snapshot: those that have gone longest without a renewal.</summary>
    private long[] _notedLeases = [];

    /// <summary>The time of the last check, on the node's monotonic clock. All other times here are measured in <see cref="_runningTime"/>.</summary>
    private Instant _checkedAt;

    /// <summary>The time that counts towards leases. It leaves out the part of each gap that exceeds <see cref="LongestGap"/>.</summary>
    private TimeSpan _runningTime;
    private TimeSpan _scanAt;
    private TimeSpan _pausedSince;

    public Instant NextDeadline => _checkedAt + (_scanAt > _runningTime ? _scanAt - _runningTime : Period);

    /// <summary>How long a successor has granted no locks. Meaningful only during its pause.</summary>
    public TimeSpan PauseElapsed => _runningTime - _pausedSince;

    /// <summary>Gives all leases and the pause their full time again.</summary>
    public void Restart(Instant now)
    {
        _checkedAt = now;
        _scanAt = _runningTime;
        _pausedSince = _runningTime;
        _notedLeases = [];
        _renewedAt.Clear();
    }

    /// <summary>Continues the timers of the previous coordinator.</summary>
    public void ContinueFrom(TimerSnapshot metadata, TimeSpan age)
    {
        var notedAt = _runningTime - TimeSpan.Min(age, LongestGap);
        _pausedSince = notedAt - metadata.Paused;
        foreach (var (lease, silence) in metadata.Silences)
        {
            _renewedAt[lease] = notedAt - silence;
        }
    }

    /// <summary>Gets the <see cref="TimerSnapshot.Silences"/> for the next coordinator.</summary>
    public ImmutableArray<(long Lease, TimeSpan Silence)> ListSilences() =>
        [.. _notedLeases.Select(lease => (lease, _runningTime - _renewedAt[lease]))];

    public void Advance(Instant now)
    {
        _runningTime += TimeSpan.Min(now - _checkedAt, LongestGap);
        _checkedAt = now;
    }

    public void OnRenewalReceived(Instant now, long lease)
    {
        Advance(now);
        _renewedAt[lease] = _runningTime;
    }

    /// <summary>Finds the expired leases. Each round calls this, so it visits the leases only when a check is due or their number has changed.</summary>
    public ImmutableArray<long> FindExpired(ImmutableSortedDictionary<long, NodeLease> leases)
    {
        var isScanDue = _runningTime >= _scanAt || _renewedAt.Count != leases.Count;
        return isScanDue ? Scan(leases) : [];
    }

    private ImmutableArray<long> Scan(ImmutableSortedDictionary<long, NodeLease> leases)
    {
        var expired = ImmutableArray.CreateBuilder<long>();
        _scanAt = _runningTime + Period;
        foreach (var (number, lease) in leases)
        {
            _renewedAt.TryAdd(number, _runningTime); // a lease without a timer gets its full time
            var remaining = lease.Duration - (_runningTime - _renewedAt[number]); // a difference, because a stored duration has no upper limit
            if (remaining <= TimeSpan.Zero)
            {
                expired.Add(number);
            }
            else if (remaining < _scanAt - _runningTime)
            {
                _scanAt = _runningTime + remaining;
            }
        }

        if (_renewedAt.Count > leases.Count)
        {
            foreach (var ended in _renewedAt.Keys.Where(number => !leases.ContainsKey(number)).ToList())
            {
                _renewedAt.Remove(ended);
            }
        }

        _notedLeases = [.. leases.Keys.OrderBy(number => _renewedAt[number]).Take(MaxNotedLeases)];
        return expired.ToImmutable();
    }
}
