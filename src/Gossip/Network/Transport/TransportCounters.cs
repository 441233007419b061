using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>Counts the packets, bytes, connections and errors of a transport, for the metrics.</summary>
internal sealed class TransportCounters
{
    public Counter DatagramsIn;
    public Counter DatagramsOut;
    public Counter DatagramBytesIn;
    public Counter DatagramBytesOut;

    /// <summary>Datagrams that were not sent: they were too large, the send buffer was full, the host refused them, or the transport was disposed.</summary>
    public Counter DatagramsDropped;

    /// <summary>Errors while receiving datagrams. The receive loop continues after each one.</summary>
    public Counter DatagramReceiveErrors;

    public Counter FramesIn;
    public Counter FramesOut;
    public Counter FrameBytesIn;
    public Counter FrameBytesOut;

    /// <summary>Frames that were reported as undeliverable.</summary>
    public Counter FramesUndeliverable;

    /// <summary>Packets that were refused for their size: outgoing datagrams, and incoming frames with an invalid length or without room.</summary>
    public Counter Oversize;

    public Counter ConnectionsAccepted;
    public Counter ConnectionsDialled;
    public Counter ConnectionsClosed;

    /// <summary>
    /// Accepted connections that were closed immediately, because <see cref="TransportOptions.MaxConnections"/> was reached or the transport was stopping.
    /// </summary>
    public Counter ConnectionsRefused;
    public Counter DialsFailed;

    /// <summary>Dialled and accepted TLS connections that failed with a <see cref="TlsRefusedException"/>.</summary>
    public Counter TlsRefused;
    public Counter AcceptErrors;

    /// <summary>The number of established connections.</summary>
    public long ConnectionsOpen => ConnectionsAccepted.Value + ConnectionsDialled.Value - ConnectionsClosed.Value;
}
