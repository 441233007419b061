using Gossip.Transport;

namespace Gossip.Streams;

/// <summary>The counters behind the stream metrics. They count from the start of the node.</summary>
internal sealed class StreamCounters
{
    /// <summary>Streams that this node opened and another node accepted.</summary>
    public Counter Opened;

    /// <summary>Streams that another node opened and this node accepted.</summary>
    public Counter Accepted;

    /// <summary>Streams that this node refused.</summary>
    public Counter Refused;

    /// <summary>Streams that ended early.</summary>
    public Counter Aborted;

    /// <summary>Frames that were dropped: malformed ones, and those of unknown or ended streams.</summary>
    public Counter Dropped;

    public Counter BytesIn;
    public Counter BytesOut;
}
