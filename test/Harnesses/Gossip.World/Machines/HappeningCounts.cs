namespace Gossip.World;

/// <summary>The faults and events that a run counts, to prove that it tested something.</summary>
internal enum Happening
{
    /// <summary>Connections that were made.</summary>
    Connected,

    /// <summary>Connections that broke, with all that was on its way.</summary>
    Broken,

    /// <summary>Writes that a cut delayed until it healed.</summary>
    Stuck,

    /// <summary>Dials without an answer.</summary>
    DialLost,

    /// <summary>Dials to nodes that did not run.</summary>
    DialRefused,

    /// <summary>Writes that waited because the other side did not read.</summary>
    SlowReader,

    Partition,
    Crash,
    Restart,

    /// <summary>Transmissions of a message after the first.</summary>
    Retry,

    /// <summary>Messages that arrived more than once.</summary>
    Duplicate,

    /// <summary>Messages that a member relayed for others.</summary>
    Relayed,

    Handled,
    Failed,
    NoHandler,
    Refused,
    TimedOut,
    Unreachable,
    Left,
    Sent,

    /// <summary>Messages that a handler with an order began to handle.</summary>
    InOrder,

    /// <summary>Publications that a subscriber handled.</summary>
    Published,

    /// <summary>Streams that carried all of their bytes.</summary>
    StreamWhole,

    /// <summary>Streams that failed.</summary>
    StreamAborted,

    /// <summary>Flushes that waited because the other side did not read.</summary>
    StreamWaited,
}

/// <summary>The counts of one run, or of many.</summary>
internal sealed class HappeningCounts
{
    private static readonly Happening[] All = Enum.GetValues<Happening>();

    private readonly long[] _counts = new long[All.Length];

    public long this[Happening happening] => _counts[(int)happening];

    public void Count(Happening happening, long by = 1) => _counts[(int)happening] += by;

    public void Add(HappeningCounts other)
    {
        for (var i = 0; i < _counts.Length; i++)
        {
            _counts[i] += other._counts[i];
        }
    }

    /// <summary>Gets the events that never happened, except the rare ones.</summary>
    public IEnumerable<Happening> Missing(params Happening[] rare) => All.Except(rare).Where(happening => this[happening] == 0);

    public override string ToString() => string.Join(", ", All.Where(happening => this[happening] > 0).Select(happening => $"{happening} {this[happening]}"));
}
