using System.Net.Sockets;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>The options of <see cref="SocketTransport.Bind"/>.</summary>
internal sealed record TransportOptions
{
    /// <summary>The endpoint to listen on. Port 0 selects any port that is free for both TCP and UDP.</summary>
    public required NodeEndpoint BindEndpoint { get; init; }

    /// <summary>Whether to disable UDP, and send datagrams as frames on connections instead.</summary>
    public bool StreamOnly { get; init; }

    /// <summary>Whether to open neither a TCP listener nor a UDP socket. Such a node has only the connections that it dials.</summary>
    public bool DialOnly { get; init; }

    /// <summary>
    /// Decides whether to accept datagrams and connections from an endpoint. Rejected ones are dropped without being parsed. If null, all are accepted.
    /// Called from any thread.
    /// </summary>
    public Predicate<NodeEndpoint>? Admits { get; init; }

    /// <summary>Refuses the datagrams and the accepted connections of other users, or null.</summary>
    public LocalUserFilter? Users { get; init; }

    /// <summary>Dials peers. Default: TCP.</summary>
    public LinkDialer Dialer { get; init; } = LazySocketLink.Plain;

    /// <summary>Establishes accepted connections. Default: TCP.</summary>
    public Func<Socket, ILinkOpening> AcceptedLinkFactory { get; init; } = static socket => new AcceptedSocket(socket);

    /// <summary>The largest datagram to send, in bytes. The default fits the smallest MTU of IPv6, which is 1280 (RFC 8200 §5).</summary>
    public int MaxDatagramSize { get; init; } = 1232;

    /// <summary>The largest packet that can be sent or received in a frame, in bytes.</summary>
    public int MaxFrameSize { get; init; } = FrameFormat.MaxSize + FrameFormat.ContextRoom;

    /// <summary>The memory in which all connections together receive large frames, in bytes. See <see cref="ReceiveBudget"/>.</summary>
    public int ReceiveBytes { get; init; } = ReceiveBudget.DefaultLimit;

    /// <summary>The size of a connection's send queue in bytes, including the bytes that are being written.</summary>
    public int SendQueueBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>
    /// The part of the send queue that bulk data may use, in bytes. The default is enough for a few large writes, yet drains quickly even on a slow network.
    /// </summary>
    public int BulkShareBytes { get; init; } = 128 * 1024;

    /// <summary>
    /// The number of open connections at which incoming connections are refused. Dialled connections count towards the limit, but are never refused.
    /// </summary>
    public int MaxConnections { get; init; } = 4096;

    /// <summary>
    /// The limit for concurrent handshakes of accepted connections. A connection is closed if it is still in its handshake when this many newer ones have
    /// been accepted. The default allows for a burst of joining members, whose handshakes take a few milliseconds each.
    /// </summary>
    public int MaxHandshakes { get; init; } = 1024;

    public TimeSpan DialTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long a connection may go without a complete frame in either direction before it is closed. It also limits how long a write may block because the
    /// peer is not reading.
    /// </summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The idle timeout of a redundant connection to a peer. Such a connection arises when both sides dial at the same time.</summary>
    public TimeSpan RedundantIdleTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long an accepted connection may take for its handshake. It then has the same time again to deliver its first complete frame.</summary>
    public TimeSpan FirstFrameTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long a gracefully closed connection waits for the peer to close its side.</summary>
    public TimeSpan CloseTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The shortest of the timeouts that close an inactive connection.</summary>
    public TimeSpan ShortestTimeout =>
        new(Math.Min(Math.Min(IdleTimeout.Ticks, RedundantIdleTimeout.Ticks), Math.Min(FirstFrameTimeout.Ticks, CloseTimeout.Ticks)));

    /// <summary>How long disposal waits for queued frames to be written.</summary>
    public TimeSpan FlushTimeout { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>The clock for all timeouts.</summary>
    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    /// <summary>Runs the connections and their timeouts.</summary>
    public Scheduler Scheduler => Scheduler.For(TimeProvider);
}
