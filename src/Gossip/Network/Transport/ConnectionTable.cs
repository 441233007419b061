using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>
/// Tracks a node's connections, and selects one connection per peer for outgoing frames. The first connection that was dialled to the peer, or bound to it,
/// is selected. When that connection ends or stays silent (<see cref="SilenceMonitor"/>), another connection to the same peer replaces it.
/// </summary>
internal sealed class ConnectionTable(ITransportSink sink, TransportOptions options, TransportCounters counters)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<NodeEndpoint, StreamConnection> _selected = [];
    private readonly Dictionary<StreamConnection, Task> _running = [];

    /// <summary>
    /// The most recently accepted connections, oldest first. When the queue overflows, the oldest connection is removed, and closed if it has not finished
    /// its handshake. This limits how many connections an attacker can occupy with unfinished handshakes.
    /// </summary>
    private readonly Queue<StreamConnection> _recentlyAccepted = [];

    /// <summary>
    /// The interval between timeout checks. It equals the shortest timeout, so a timeout takes at most twice its configured time. More frequent checks would be
    /// wasteful: each one wakes two threads, and even an idle node keeps connections for minutes after joining.
    /// </summary>
    private readonly TimeSpan _sweepPeriod = options.ShortestTimeout;
    private ITimer? _sweep; // runs only while there are connections, so an idle node is not woken
    private long _lastId;
    private bool _closed;

    public ITransportSink Sink => sink;

    public TransportOptions Options => options;

    public TransportCounters Counters => counters;

    public ReceiveBudget Budget { get; } = new(options.ReceiveBytes);

    /// <summary>
    /// Gets the connection that is selected for a peer, or dials a new one. After <see cref="CloseAsync"/>, returns null instead of dialling.
    /// </summary>
    public StreamConnection? GetOrDial(in NodeEndpoint peer)
    {
        lock (_gate)
        {
            if (!_selected.TryGetValue(peer, out var connection) && !_closed)
            {
                connection = new StreamConnection(++_lastId, peer, options.Dialer(peer), this);
                _selected.Add(peer, connection);
                _ = Run(connection);
            }

            return connection;
        }
    }

    /// <summary>Gets the connection that is selected for a peer, or null if there is none.</summary>
    public StreamConnection? Find(in NodeEndpoint peer)
    {
        lock (_gate)
        {
            return _selected.GetValueOrDefault(peer);
        }
    }

    /// <inheritdoc cref="ITransport.GetBypass"/>
    public StreamConnection? GetBypass(in NodeEndpoint peer, bool isStalled)
    {
        lock (_gate)
        {
            if (_closed || _selected.GetValueOrDefault(peer) is not { IsEstablished: true } first || !(isStalled || first.IsLoaded))
            {
                return null;
            }

            foreach (var (other, _) in _running)
            {
                if (other.Use == ConnectionPurpose.Bypass && other.IsOpen && other.Dialled == peer)
                {
                    return other;
                }
            }

            return DialApart(peer, ConnectionPurpose.Bypass);
        }
    }

    /// <inheritdoc cref="ITransport.DialPrivate"/>
    public StreamConnection? DialPrivate(in NodeEndpoint peer)
    {
        lock (_gate)
        {
            return _closed ? null : DialApart(peer, ConnectionPurpose.Private);
        }
    }

    public StreamConnection? DialTrial(in NodeEndpoint peer)
    {
        lock (_gate)
        {
            return _closed ? null : DialApart(peer, ConnectionPurpose.Trial);
        }
    }

    /// <summary>
    /// Stops selecting a silent connection, and the peer's other connections that have been quiet for as long. They stay open, so that their frames and streams
    /// survive if the cause was only a loss of packets. Returns false if all of them were already replaced.
    /// </summary>
    public bool TryReplace(StreamConnection silent, NodeEndpoint peer, Instant since)
    {
        lock (_gate)
        {
            var forgotten = _running.Keys
                .Where(one => one == silent || one.LeadsTo(peer))
                .Where(one => IsSelectable(one) && one.IsEstablished && !one.Watch.HasReceivedSince(since))
                .ToList();
            foreach (var connection in forgotten)
            {
                connection.MarkReplaced();
                Deselect(connection, connection.Peer);
                Deselect(connection, connection.Dialled);
            }

            return forgotten.Count > 0;
        }
    }

    /// <summary>Whether the table has room for another accepted connection.</summary>
    public bool HasRoom
    {
        get
        {
            lock (_gate)
            {
                return !_closed && _running.Count < options.MaxConnections;
            }
        }
    }

    /// <summary>Adds an accepted connection. Refuses it if the table is full or closed.</summary>
    /// <param name="opening">Establishes the connection's link.</param>
    /// <param name="reason">The error to close the connection with when <paramref name="closeToken"/> fires, or null for a graceful close.</param>
    /// <param name="closeToken">
    /// Closes the connection: immediately if <paramref name="reason"/> is set, and otherwise after the queued frames are written.
    /// </param>
    /// <returns>A task that completes when the connection has ended. Its result is false if the connection was refused.</returns>
    public Task<bool> Accept(ILinkOpening opening, Exception? reason = null, CancellationToken closeToken = default)
    {
        StreamConnection? oldest = null;
        StreamConnection connection;
        Task running;
        lock (_gate)
        {
            if (_closed || _running.Count >= options.MaxConnections)
            {
                counters.ConnectionsRefused.Add();
                opening.Dispose();
                return Task.FromResult(false);
            }

            connection = new StreamConnection(++_lastId, default, opening, this);
            running = Run(connection);
            _recentlyAccepted.Enqueue(connection);
            if (_recentlyAccepted.Count > options.MaxHandshakes)
            {
                oldest = _recentlyAccepted.Dequeue();
            }
        }

        if (oldest is { IsEstablished: false })
        {
            oldest.Close(new TimeoutException($"The peer had not finished its handshake when {options.MaxHandshakes} newer connections were accepted."));
        }

        return WaitUntilEndedAsync(connection, running, reason, closeToken);
    }

    private static async Task<bool> WaitUntilEndedAsync(StreamConnection connection, Task running, Exception? reason, CancellationToken closeToken)
    {
        using var registration = closeToken.UnsafeRegister(_ => connection.Close(reason), null);
        await running.ConfigureAwait(false);
        return true;
    }

    /// <summary>Sets the peer of a connection. If another connection is already selected for that peer, it stays selected unless it is silent.</summary>
    public void Bind(StreamConnection connection, in NodeEndpoint peer)
    {
        lock (_gate)
        {
            if (connection.Use == ConnectionPurpose.Trial)
            {
                return;
            }

            var previousPeer = connection.Peer;
            connection.Peer = peer;
            if (!connection.IsOpen || connection.IsReplaced)
            {
                return;
            }

            // The connection stays selected for the dialled address too, so a seed with two addresses needs only one connection.
            if (previousPeer != peer && previousPeer != connection.Dialled)
            {
                Deselect(connection, previousPeer);
            }

            if (!_selected.TryGetValue(peer, out var selected) || selected.Watch.IsSilent)
            {
                _selected[peer] = connection;
            }
        }
    }

    /// <summary>See <see cref="ITransport.IsReceivingFrom"/>. Until its first frame is complete, only its IP address identifies a peer.</summary>
    public bool IsReceivingFrom(NodeEndpoint peer) =>
        Array.Exists(Snapshot(), one => (one.HasReceivedFrame || !one.Peer.IsNone ? one.Peer == peer : one.RemoteEndpoint.Address == peer.Address)
            && one.IsReceiving);

    public void Disconnect(in NodeEndpoint peer, Func<ITransportConnection, bool> keep, Exception reason)
    {
        foreach (var connection in Snapshot())
        {
            if (connection.LeadsTo(peer) && connection.Use != ConnectionPurpose.Private && !keep(connection))
            {
                connection.Close(reason);
            }
        }
    }

    /// <summary>Stops new frames from using the connection.</summary>
    public void Retire(StreamConnection connection)
    {
        lock (_gate)
        {
            if (connection.IsOpen)
            {
                connection.IsOpen = false;
                Deselect(connection, connection.Peer);
                Deselect(connection, connection.Dialled);
            }
        }
    }

    /// <summary>Removes a connection that has ended.</summary>
    public void Remove(StreamConnection connection)
    {
        lock (_gate)
        {
            _running.Remove(connection);
            while (_recentlyAccepted.TryPeek(out var oldest) && (oldest.IsEstablished || !oldest.IsOpen))
            {
                _recentlyAccepted.Dequeue(); // or the queue would keep ended connections in memory
            }

            if (_running.Count == 0)
            {
                _sweep?.Dispose();
                _sweep = null;
                _recentlyAccepted.Clear();
            }
        }
    }

    /// <summary>Closes connections whose timeouts have passed.</summary>
    private void Sweep()
    {
        foreach (var connection in Snapshot())
        {
            connection.CheckTimeouts(connection.Use is ConnectionPurpose.Bypass or ConnectionPurpose.Trial || IsRedundant(connection));
        }
    }

    /// <summary>
    /// Closes all connections and waits until they have ended. Queued frames are written first, if that takes no longer than
    /// <see cref="TransportOptions.FlushTimeout"/>.
    /// </summary>
    public async Task CloseAsync()
    {
        Task all;
        lock (_gate)
        {
            _closed = true;
            _sweep?.Dispose();
            all = Task.WhenAll(_running.Values);
        }

        CloseEach(null);
        try
        {
            await all.WaitAsync(options.FlushTimeout, options.TimeProvider).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            CloseEach(new ObjectDisposedException(nameof(SocketTransport), "The node stopped."));
            await all.ConfigureAwait(false);
        }
    }

    private StreamConnection DialApart(in NodeEndpoint peer, ConnectionPurpose use)
    {
        var opening = options.Dialer(peer);
        if (use is ConnectionPurpose.Private or ConnectionPurpose.Bypass)
        {
            opening.Mark(); // the small segments also let a bypass cross a path that drops full packets
        }

        var connection = new StreamConnection(++_lastId, peer, opening, this) { Use = use, Peer = default };
        _ = Run(connection);
        return connection;
    }

    /// <summary>Runs a connection on a strand of its own, so that neither a sender nor the accept loop runs its dial or its reader.</summary>
    private Task Run(StreamConnection connection)
    {
        var running = new Strand(options.Scheduler).Start(connection.RunAsync);
        _running.Add(connection, running);
        _sweep ??= options.Scheduler.Time.CreateTimer(static table => ((ConnectionTable)table!).Sweep(), this, _sweepPeriod, _sweepPeriod);
        return running;
    }

    private void CloseEach(Exception? error)
    {
        foreach (var connection in Snapshot())
        {
            connection.Close(error);
        }
    }

    private StreamConnection[] Snapshot()
    {
        lock (_gate)
        {
            return [.. _running.Keys];
        }
    }

    private bool IsRedundant(StreamConnection connection)
    {
        lock (_gate)
        {
            return !connection.Peer.IsNone && !IsSelectedFor(connection, connection.Peer) && !IsSelectedFor(connection, connection.Dialled);
        }
    }

    private static bool IsSelectable(StreamConnection connection) => connection is { IsOpen: true, IsReplaced: false, Use: ConnectionPurpose.Shared };

    private bool IsSelectedFor(StreamConnection connection, in NodeEndpoint peer) =>
        _selected.TryGetValue(peer, out var selected) && selected == connection;

    private void Deselect(StreamConnection connection, NodeEndpoint peer)
    {
        if (!IsSelectedFor(connection, peer))
        {
            return;
        }

        _selected.Remove(peer);
        foreach (var other in _running.Keys)
        {
            if (other.LeadsTo(peer) && other != connection && IsSelectable(other))
            {
                _selected.Add(peer, other);
                return;
            }
        }
    }
}
