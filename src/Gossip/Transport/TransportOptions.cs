using System.Net.Sockets;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>The options of <see cref="SocketTransport.Bind"/>.</summary>
internal sealed record TransportOptions
{
    /// <summary>The endpoint to listen at. Port 0 means one port that is free for both TCP and UDP.</summary>
    public required NodeEndpoint BindEndpoint { get; init; }

    /// <summary>Whether to use no UDP, and to send datagrams as frames.</summary>
    public bool StreamOnly { get; init; }

    /// <summary>Whether to listen nowhere and to use no UDP. Such a node has only the connections that it dials.</summary>
    public bool DialOnly { get; init; }

    /// <summary>
    /// Decides whether to accept datagrams and connections from an endpoint. Others are dropped unread. Null accepts all. Called from any thread.
    /// </summary>
    public Predicate<NodeEndpoint>? Admits { get; init; }

    /// <summary>Dials peers. Default: TCP.</summary>
    public LinkDialer Dialer { get; init; } = static peer => new SocketDial(peer);

    /// <summary>Establishes accepted connections. Default: TCP.</summary>
    public Func<Socket, ILinkOpening> CreateAccepted { get; init; } = static socket => new AcceptedSocket(socket);

    /// <summary>The largest datagram to send, in bytes. The default is an Ethernet frame without the headers of IPv6, UDP and a tunnel.</summary>
    public int MaxDatagramSize { get; init; } = 1400;

    /// <summary>The largest packet in a frame, in bytes, sent or received.</summary>
    public int MaxFrameSize { get; init; } = 4 * 1024 * 1024;

    /// <summary>The size of a connection's send queue in bytes, including those that are being written.</summary>
    public int SendQueueBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>
    /// The part of the send queue that bulk data may use, in bytes. It suffices for a few large writes, and is soon written even on a slow network.
    /// </summary>
    public int BulkShareBytes { get; init; } = 128 * 1024;

    /// <summary>The number of open connections at which further accepted ones are refused. Dialled connections count, but are never refused.</summary>
    public int MaxConnections { get; init; } = 4096;

    /// <summary>
    /// The number of accepted connections that can be in their handshake at the same time. Another one closes the oldest. The default exceeds a burst
    /// of joining members, whose handshakes take some milliseconds each.
    /// </summary>
    public int MaxHandshakes { get; init; } = 1024;

    /// <summary>The timeout of a dial.</summary>
    public TimeSpan DialTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The time after which a connection is closed when it had no complete frame in either direction, or when its peer accepts no data.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The idle timeout of a second connection to a peer. There is one when both sides dialled at the same time.</summary>
    public TimeSpan ExtraIdleTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The timeout of an accepted connection's handshake, and then of its first complete frame.</summary>
    public TimeSpan FirstFrameTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The time that a normally closed connection waits for the peer to close its side.</summary>
    public TimeSpan CloseTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The shortest of the timeouts that close a connection without activity.</summary>
    public TimeSpan ShortestTimeout => new(Math.Min(Math.Min(IdleTimeout.Ticks, ExtraIdleTimeout.Ticks), Math.Min(FirstFrameTimeout.Ticks, CloseTimeout.Ticks)));

    /// <summary>The time that disposal waits for queued frames to be written.</summary>
    public TimeSpan FlushTimeout { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>The clock of all timeouts.</summary>
    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;
}
