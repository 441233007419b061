using Gossip.Messaging;
using Gossip.Primitives;

namespace Gossip.ByteStreams;

/// <summary>The reason why a stream, or one direction of it, ends early.</summary>
internal readonly record struct StreamTermination(StreamAbortReason Reason, string Text)
{
    public static readonly StreamTermination Disposed = new(StreamAbortReason.Aborted, "it was disposed before its output was complete");
    public static readonly StreamTermination Stopping = new(StreamAbortReason.Stopping, "the node is stopping");
    public static readonly StreamTermination ConnectionLost = new(StreamAbortReason.ConnectionLost, "the connection ended");
    public static readonly StreamTermination MemberGone = new(StreamAbortReason.MemberGone, "the member left, died or restarted");

    /// <summary>The node that opened the stream stopped waiting for the other side to accept it.</summary>
    public static readonly StreamTermination OpenAbandoned = new(StreamAbortReason.Aborted, "the node that opened it stopped waiting");

    /// <summary>Creates the reason from an exception supplied by user code. The exception's message is truncated to fit in a frame.</summary>
    public static StreamTermination FromException(Exception? error) =>
        new(StreamAbortReason.Aborted, Sanitize(error is null ? "no reason given" : error.Message));

    public static StreamTermination FromHandlerException(Exception error) =>
        new(StreamAbortReason.HandlerFailed, Sanitize($"{error.GetType().FullName}: {error.Message}"));

    public static StreamTermination ProtocolViolation(string problem) => new(StreamAbortReason.Protocol, Sanitize(problem));

    /// <summary>
    /// Decodes the reason that the other side sent. Unknown values from later versions, and values that are only used locally, become
    /// <see cref="StreamAbortReason.Aborted"/>.
    /// </summary>
    public static StreamTermination FromWire(int reason, ReadOnlySpan<byte> text) => new(
        reason is >= (int)StreamAbortReason.Aborted and <= (int)StreamAbortReason.Protocol ? (StreamAbortReason)reason : StreamAbortReason.Aborted,
        UntrustedText.Clean(System.Text.Encoding.UTF8.GetString(text)));

    private static string Sanitize(string text) => MessageLimits.Truncate(UntrustedText.Clean(text), MessageLimits.MaxErrorBytes);
}
