using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>Receives the packets and events of a transport. Implementations must not block and must not throw.</summary>
internal interface ITransportSink
{
    /// <summary>Called for each datagram. <paramref name="packet"/> is valid during the call only.</summary>
    void OnDatagram(in NodeEndpoint from, ReadOnlySpan<byte> packet);

    /// <summary>
    /// Gets how long the datagram receive thread may wait for the next datagram, up to <paramref name="longest"/>. The thread asks before each wait, and calls
    /// <see cref="OnReceiveTimeout"/> if no datagram arrives in that time. The sink can then run its timed work on that thread, instead of waking another one.
    /// </summary>
    TimeSpan GetReceiveTimeout(TimeSpan longest) => longest;

    /// <summary>Called when no datagram arrived within the time that <see cref="GetReceiveTimeout"/> returned.</summary>
    void OnReceiveTimeout()
    {
        // Optional: only the pump, which runs the membership engine, has timed work.
    }

    /// <summary>
    /// Called for each complete frame. <paramref name="packet"/> is valid until the returned task completes. The connection waits for that task before it
    /// reads the next frame, so a slow receiver slows down its sender.
    /// </summary>
    ValueTask OnFrameAsync(ITransportConnection connection, ReadOnlyMemory<byte> packet, CancellationToken cancellationToken);

    /// <summary>Called when a connection has ended. <paramref name="error"/> is null when it was closed normally.</summary>
    void OnDisconnected(ITransportConnection connection, Exception? error);

    /// <summary>Called for each frame that was not sent, because the dial failed or the connection broke first.</summary>
    void OnFrameUndeliverable(in NodeEndpoint to, ReadOnlySpan<byte> packet, Exception error);

    /// <summary>
    /// Called when a connection has room again after it refused a bulk frame. Runs on the thread that writes to the connection.
    /// </summary>
    void OnSendSpaceAvailable(ITransportConnection connection)
    {
        // Optional: only senders of bulk data need it.
    }

    /// <summary>Finds the node of a silent connection. Returns null if the connection must be left alone.</summary>
    SilentPeer? FindSilentPeer(ITransportConnection connection) => null;

    /// <summary>Sends a question of a <see cref="SilentPeer"/>. It passes the sink, which may have to seal it.</summary>
    void Ask(ITransportConnection connection, ReadOnlySpan<byte> question) => connection.TrySend(question);

    /// <summary>Called when frames to a peer take a new connection, because the former one is silent. Earlier frames may arrive late, or never.</summary>
    void OnReplaced(SilentPeer peer)
    {
        // Optional: only a sink that finds silent peers needs it.
    }

    /// <summary>Called when the local host refused to send a datagram. This indicates a problem with this node, not with the peer.</summary>
    void OnDatagramSendFailed(in NodeEndpoint to, Exception error);

    /// <summary>
    /// Called when a TLS connection could not be established. <see cref="OnFrameUndeliverable"/> is then called for its queued frames.
    /// <paramref name="dialled"/> is the default value if the other side dialled.
    /// </summary>
    void OnTlsRefused(in NodeEndpoint dialled, TlsRefusedException reason)
    {
        // Optional: only logs and join results need it.
    }

    /// <summary>
    /// Called when the local host could not accept a connection, usually because it has no free file descriptors. The transport retries, and reports the
    /// error at most once a minute.
    /// </summary>
    void OnAcceptFailed(Exception error)
    {
        // Optional: only logs need it.
    }
}

/// <summary>One side of an established connection.</summary>
internal interface ITransportConnection
{
    /// <summary>The number of the connection. It is unique within the transport and never reused.</summary>
    long Id { get; }

    /// <summary>
    /// The endpoint that the peer is addressed by: either the dialled endpoint, or the one passed to <see cref="ITransport.BindConnection"/>.
    /// </summary>
    NodeEndpoint Peer { get; }

    /// <summary>The endpoint of the other side's socket, for logs. For an accepted connection, the port is not the one that the peer listens on.</summary>
    NodeEndpoint RemoteEndpoint { get; }

    /// <summary>The only node that may send packets on this connection, or the default value if any node may.</summary>
    NodeId RemoteNode => default;

    /// <inheritdoc cref="IByteLink.LocalPort"/>
    int LocalPort => 0;

    /// <inheritdoc cref="IByteLink.IsMarked"/>
    bool IsMarked => false;

    /// <summary>How the other side has ended the connection. Read it after <see cref="ITransportSink.OnDisconnected"/>.</summary>
    RemoteCloseKind Ending => RemoteCloseKind.None;

    /// <summary>Whether another connection has taken the place of this one. Its end then says nothing about the peer.</summary>
    bool IsReplaced => false;

    /// <summary>Whether a frame or its answer may have to wait behind many bytes.</summary>
    bool IsLoaded => false;

    /// <summary>Whether no byte has arrived for a while since <see cref="OnPeerTrial"/>. The peer's frames are then stuck, and not only slow.</summary>
    bool IsStalled => false;

    /// <summary>Records that the peer gets no answer, and has asked again on a new connection.</summary>
    void OnPeerTrial()
    {
        // A connection without a socket never stalls.
    }

    /// <summary>Queues a frame on this connection. Returns false when the connection is closed or its queue is full.</summary>
    bool TrySend(ReadOnlySpan<byte> packet);

    /// <inheritdoc cref="TrySend"/>
    bool TryQueue(in OutgoingFrame frame) => TrySend(frame.ToBytes());

    /// <summary>Writes the queued frames, on this thread if no other thread is writing.</summary>
    void Flush()
    {
        // TryQueue sends at once by default.
    }

    /// <summary>Closes the connection. When <paramref name="error"/> is null, queued frames are written first.</summary>
    void Close(Exception? error);
}

/// <summary>Sends and receives datagrams and frames. Thread-safe.</summary>
internal interface ITransport : IAsyncDisposable
{
    /// <summary>The bound endpoint. It has the assigned port if port 0 was requested.</summary>
    NodeEndpoint LocalEndpoint { get; }

    /// <summary>Whether the transport cannot send datagrams, and therefore sends every packet as a frame.</summary>
    bool StreamOnly { get; }

    /// <summary>Whether the system resets the connections of an ended process, instead of closing them.</summary>
    bool ResetsAtExit => OperatingSystem.IsWindows();

    /// <summary>Starts receiving. Call it once.</summary>
    void Start(ITransportSink sink);

    /// <summary>Sends a datagram without waiting. Returns false when the local host could not send it.</summary>
    bool TrySendDatagram(in NodeEndpoint to, ReadOnlySpan<byte> packet);

    /// <summary>
    /// Sends the datagrams that are stored back to back in <paramref name="packets"/>, in one system call if possible. Each has <paramref name="size"/>
    /// bytes, except that the last one may be shorter. Returns false if the local host could not send all of them.
    /// </summary>
    bool TrySendDatagrams(in NodeEndpoint to, ReadOnlySpan<byte> packets, int size) => TrySendEach(this, to, packets, size);

    /// <summary>Does what <see cref="TrySendDatagrams"/> does, with one call for each datagram.</summary>
    static bool TrySendEach(ITransport transport, in NodeEndpoint to, ReadOnlySpan<byte> packets, int size)
    {
        var allSent = true;
        for (var start = 0; start < packets.Length; start += size)
        {
            allSent &= transport.TrySendDatagram(to, packets[start..Math.Min(start + size, packets.Length)]);
        }

        return allSent;
    }

    /// <summary>Queues a frame for a peer, and dials when there is no connection. Returns false when the queue is full.</summary>
    bool TrySendFrame(in NodeEndpoint to, ReadOnlySpan<byte> packet);

    /// <inheritdoc cref="TrySendFrame"/>
    bool TryQueueFrame(in NodeEndpoint to, in OutgoingFrame frame) => TrySendFrame(to, frame.ToBytes());

    /// <summary>
    /// Writes the frames that are queued for a peer, on this thread if no other thread is writing. Waking another thread would take longer than a small
    /// write.
    /// </summary>
    void Flush(in NodeEndpoint to)
    {
        // TryQueueFrame sends at once by default.
    }

    /// <summary>Queues a frame as <see cref="TrySendFrame"/> does, and waits while the queue is full.</summary>
    ValueTask SendFrameAsync(NodeEndpoint to, ReadOnlyMemory<byte> packet, CancellationToken cancellationToken);

    /// <summary>
    /// If the connection to a peer has been quiet, waits until it answers, ends or is replaced. For a frame that cannot be repeated if it is lost.
    /// </summary>
    Task CheckConnectionAsync(in NodeEndpoint peer) => Task.CompletedTask;

    /// <summary>Whether a frame from a peer is arriving or being handled, so that its later frames have to wait although the link works.</summary>
    bool IsReceivingFrom(in NodeEndpoint peer) => false;

    /// <summary>
    /// Gets or dials a second connection to a peer, if large frames may hold up the first one. Otherwise returns null. Send only copies on it, because lost
    /// frames are not reported: a peer that accepts no new connection may still be running. It has no <see cref="ITransportConnection.Peer"/>.
    /// </summary>
    /// <param name="peer">The peer.</param>
    /// <param name="isStalled">Whether the caller has seen the first connection stall. It then gets a bypass without large frames too.</param>
    ITransportConnection? GetBypass(in NodeEndpoint peer, bool isStalled = false) => null;

    /// <summary>
    /// Dials a connection that only the caller uses. It has no <see cref="ITransportConnection.Peer"/>, and outlasts <see cref="Disconnect"/>. Neither a
    /// failed dial nor lost frames are reported. It has the <see cref="MssMarker"/> if possible. Returns null if the transport has stopped, or has no such
    /// connections.
    /// </summary>
    ITransportConnection? DialPrivate(in NodeEndpoint peer) => null;

    /// <summary>Sets the peer of an accepted connection, so that frames to <paramref name="peer"/> use it.</summary>
    void BindConnection(ITransportConnection connection, in NodeEndpoint peer);

    /// <summary>
    /// Closes the connections to a peer that has left or died, so that a new node at the same address gets a fresh connection. Connections for which
    /// <paramref name="keep"/> returns true stay open, because they already belong to another node.
    /// </summary>
    void Disconnect(in NodeEndpoint peer, Func<ITransportConnection, bool> keep, Exception reason);
}
