using Gossip.Wire;
using Microsoft.Extensions.Logging;

namespace Gossip.ByteStreams;

internal static partial class StreamingLog
{
    [LoggerMessage(420, LogLevel.Warning, "The handler of stream type {Type} failed on a stream from {Sender}.")]
    public static partial void StreamHandlerFailed(this ILogger logger, int type, NodeInstance sender, Exception exception);

    [LoggerMessage(421, LogLevel.Debug, "A malformed {Kind} from {Sender} was dropped.")]
    public static partial void MalformedStreamFrame(this ILogger logger, MessageKind kind, NodeInstance sender);

    [LoggerMessage(
        422, LogLevel.Warning, "A stream with {Peer} was aborted, because a frame was lost or the peer violated the protocol: {Problem}. Open a new stream.")]
    public static partial void StreamViolation(this ILogger logger, NodeInstance peer, string problem);

    [LoggerMessage(
        423,
        LogLevel.Information,
        "The node stopped while {Streams} streams were open, and aborted them. To allow more time, raise GossipOptions.StopTimeout.")]
    public static partial void StreamDrainTimedOut(this ILogger logger, int streams);
}
