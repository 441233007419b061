using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.ByteStreams;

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

    public void Register(NodeMeter meter, StreamQuota quota)
    {
        meter.Gauge("gossip.streams", "{stream}", "Byte streams that are open or opening.", () => quota.Count);
        meter.Counter("gossip.streams.opened", "{stream}", "Outgoing byte streams that another node accepted.", () => Opened.Value);
        meter.Counter("gossip.streams.accepted", "{stream}", "Incoming byte streams that this node accepted.", () => Accepted.Value);
        meter.Counter("gossip.streams.refused", "{stream}", "Incoming byte streams that this node refused.", () => Refused.Value);
        meter.Counter("gossip.streams.aborted", "{stream}", "Byte streams that were aborted instead of being closed normally.", () => Aborted.Value);
        meter.Counter("gossip.streams.received.bytes", "By", "Bytes received on byte streams.", () => BytesIn.Value);
        meter.Counter("gossip.streams.sent.bytes", "By", "Bytes sent on byte streams.", () => BytesOut.Value);
    }
}
