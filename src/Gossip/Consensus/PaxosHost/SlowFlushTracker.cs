using System.Globalization;
using Gossip.Primitives;

namespace Gossip.PaxosHost;

/// <summary>Remembers that a write to the disk has taken long. One thread measures, and any thread may ask.</summary>
/// <param name="time">The clock.</param>
/// <param name="warn">Called for a slow write, at most once in <see cref="Memory"/>.</param>
internal sealed class SlowFlushTracker(TimeProvider time, Action<TimeSpan> warn)
{
    /// <summary>The time from which etcd warns of a slow fdatasync too.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(1);

    /// <summary>How long a slow write counts after its end. A readiness probe comes every 10 s by default.</summary>
    public static readonly TimeSpan Memory = TimeSpan.FromSeconds(20);

    private readonly Lock _gate = new();
    private ValueStopwatch? _running;
    private ValueStopwatch? _sinceWarning;
    private (ValueStopwatch SinceEnd, SlowFlush Flush)? _lastSlow;

    /// <summary>The running write, if it has taken long so far, or else a recent slow write. Otherwise null.</summary>
    public SlowFlush? Latest
    {
        get
        {
            lock (_gate)
            {
                var running = _running is { } stopwatch ? stopwatch.Elapsed : TimeSpan.Zero;
                if (running >= Limit)
                {
                    return new SlowFlush(running, IsSingle: false); // this code runs, so the cause is the disk and not a paused process
                }

                return _lastSlow is { } last && last.SinceEnd.Elapsed < Memory ? last.Flush : null;
            }
        }
    }

    public static string Describe(TimeSpan duration) => string.Create(
        CultureInfo.InvariantCulture,
        $"A flush to this node's data directory took {duration.TotalSeconds:0.0} s. Writes and locks wait for the disks of a majority of the voters. "
        + $"Unless this process was paused, give the directory a faster or less busy disk.");

    public void OnBegun()
    {
        lock (_gate)
        {
            _running = ValueStopwatch.StartNew(time);
        }
    }

    public void OnEnded()
    {
        TimeSpan duration;
        lock (_gate)
        {
            duration = _running!.Value.Elapsed;
            _running = null;
            if (duration < Limit)
            {
                return;
            }

            var followsAnother = _lastSlow is { } last && last.SinceEnd.Elapsed - duration < Memory;
            _lastSlow = (ValueStopwatch.StartNew(time), new SlowFlush(duration, IsSingle: !followsAnother));
        }

        if (_sinceWarning is not { } sinceWarning || sinceWarning.Elapsed >= Memory)
        {
            _sinceWarning = ValueStopwatch.StartNew(time);
            warn(duration);
        }
    }
}
