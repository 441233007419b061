using Gossip.ByteStreams;
using Gossip.Primitives;

namespace Gossip;

/// <summary>The reason why a stream ended early. Values below 64 are part of the wire format; the others are only used locally.</summary>
public enum StreamAbortReason
{
    /// <summary>One side aborted the stream, completed one direction with an exception, or disposed the stream before its output was complete.</summary>
    Aborted = 1,

    /// <summary>The handler of the stream threw an exception.</summary>
    HandlerFailed = 2,

    /// <summary>One of the nodes is stopping, and the stream did not end within its <see cref="GossipOptions.StopTimeout"/>.</summary>
    Stopping = 3,

    /// <summary>
    /// A frame was lost or reordered, or one side sent more than the other allowed. The stream is aborted, so that it never delivers wrong bytes.
    /// </summary>
    Protocol = 4,

    /// <summary>The connection of the stream ended.</summary>
    ConnectionLost = 64,

    /// <summary>The member at the other end left, died or restarted, or this node left the cluster or started a new generation.</summary>
    MemberGone = 65,
}

/// <summary>Thrown when a stream has ended early. Unread bytes are lost, and the other side may not have read all written bytes.</summary>
public sealed class StreamAbortedException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public StreamAbortedException(NodeInstance peer, StreamAbortReason reason, string text)
        : base($"The stream with {peer} was aborted ({reason}): {text}")
    {
        Peer = peer;
        Reason = reason;
    }

    internal StreamAbortedException(NodeInstance peer, in StreamTermination ending)
        : this(peer, ending.Reason, ending.Text)
    {
    }

    /// <summary>Gets the node at the other end.</summary>
    public NodeInstance Peer { get => ExceptionText.ToInstance(Get("")); private init => Set(ExceptionText.Of(value)); }

    /// <summary>Gets the reason.</summary>
    public StreamAbortReason Reason { get => (StreamAbortReason)Get(0); private init => Set((int)value); }
}
