using Gossip.Primitives;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <content>Passes frames to the transport, and handles failed transmissions.</content>
/// <remarks>
/// Messages never wait for a batch to fill. If no other message to the target awaits an answer, the caller's thread sends, because waking another thread takes
/// longer. Otherwise a pool thread sends, and messages that are added in the meantime share the next frame.
/// </remarks>
internal sealed partial class LanePeer
{
    /// <summary>The largest number of frames that share a system call.</summary>
    private const int MaxFramesPerWrite = 16;

    /// <summary>The number of unanswered requests for an acknowledgement after which another connection is tried.</summary>
    private const int MaxAckRequests = 3;

    /// <summary>
    /// The number of consecutive failed transmissions after which unacknowledged answers are dropped. That many failures take about a minute.
    /// </summary>
    private const int MaxFailures = 32;

    /// <summary>The interval at which a direct connection is tried while packets go through a relay.</summary>
    private static readonly TimeSpan DirectProbeInterval = TimeSpan.FromSeconds(10);

    private readonly byte[] _headers = new byte[LaneFrame.HeaderRoom]; // used only by the thread that transmits
    private ITransportConnection? _connection; // used for as long as it works, because packets on different connections can be reordered
    private ITransportConnection? _inboundConnection; // the connection on which the other node's latest packet arrived
    private ITransportConnection? _connectionToFlush;
    private NodeEndpoint _endpointToFlush;
    private bool _isTransmitting;
    private bool _isDeferred; // the transmission is waiting for a pool thread
    private bool _mustAcknowledge;
    private bool _mustAnswer;
    private bool _mustRequestAck;
    private ulong _forgottenLane; // the number of an incoming lane that this node has forgotten and must refuse, or 0
    private ulong _refusedFrame; // the number of the refused frame of that forgotten lane
    private int _failures; // consecutive failed transmissions
    private int _losses; // detected frame losses since the other node last acknowledged a new frame
    private TimeSpan _failedAt;
    private TimeSpan _directProbeAt;
    private int _ackRequests; // unanswered requests for an acknowledgement

    void IThreadPoolWorkItem.Execute()
    {
        if (!TryTakeDeferred())
        {
            return;
        }

        while (TransmitOnce())
        {
            // More was added meanwhile.
        }
    }

    /// <summary>Handles a packet that did not reach the network. <paramref name="stamp"/> is the number of its transmission.</summary>
    public void OnFailure(ulong stamp)
    {
        Changes changes = default;
        lock (_gate)
        {
            OnFailure(stamp, ref changes);
        }

        ApplyChanges(changes);
    }

    /// <summary>Handles a closed connection, on which packets in flight may have been lost.</summary>
    public void OnDisconnected(ITransportConnection connection)
    {
        Changes changes = default;
        lock (_gate)
        {
            if (_closeReason is null && (_connection == connection || _inboundConnection == connection))
            {
                _connection = _inboundConnection = null;
                _mustRequestAck = _out.HasFramesInFlight;
                changes.ShouldTransmit |= TryBeginTransmitting(_table.Now);
            }
        }

        ApplyChanges(changes);
    }

    /// <summary>Resends the answers that the other node has not acknowledged.</summary>
    public void ResendAnswers()
    {
        lock (_gate)
        {
            if (_out.HasFramesInFlight && _out.HasAnswers)
            {
                _out.Rewind();
            }

            if (!TryBeginTransmitting(_table.Now))
            {
                return;
            }
        }

        while (TransmitOnce())
        {
            // This node is stopping, so the answers cannot be left to another thread.
        }
    }

    private void OnFailure(ulong stamp, ref Changes changes)
    {
        if (_closeReason is null && _out.OnFailure(stamp))
        {
            _failedAt = _table.Now;
            _resumeAt = _failedAt + RetrySchedule.AfterFailure(++_failures);
            Arm(_resumeAt);
            _connection = _connection is RelayedConnection ? null : _connection; // the relay cannot reach the target
            if (_failures >= MaxFailures && _calls.Count == 0 && _waiting.Count == 0)
            {
                BeginLane(); // only answers are left, and the other node stays unreachable
            }
        }

        if (_failures < FailFastAttempts)
        {
            return;
        }

        foreach (var call in _calls.All.Where(call => call.FailsFast && _out.Find(call.Number) is { IsKnownUndelivered: true }).ToArray())
        {
            _out.Find(call.Number)!.Skip(call.Number);
            _calls.TryRemove(call.Number, out _);
            End(call, new Answer(SendOutcome.Unreachable, $"no connection in {_failures} attempts"), ref changes);
        }
    }

    /// <summary>Shortens the backoff after failures when a new message is added, because the message's timeout may be shorter than the backoff.</summary>
    private void ShortenBackoff()
    {
        if (_failures > 1 && _failedAt + RetrySchedule.AfterFailure(1) is var retryAt && retryAt < _resumeAt)
        {
            _resumeAt = retryAt;
            Arm(retryAt);
        }
    }

    /// <summary>Claims the right to transmit. Returns false when another thread has it, or when there is nothing to send. Called with the lock held.</summary>
    private bool TryBeginTransmitting(TimeSpan now)
    {
        if (_isTransmitting || !HasWork(now))
        {
            return false;
        }

        _isTransmitting = true;
        _table.BackgroundWork.Begin();
        return true;
    }

    private bool HasWork(TimeSpan now) =>
        _closeReason is null && (_mustAcknowledge || _mustRequestAck || (_mustAnswer && !_handled.IsEmpty) || (now >= _resumeAt && _out.HasNext));

    private void Transmit(bool defer)
    {
        if (defer || TransmitOnce())
        {
            Volatile.Write(ref _isDeferred, true);
            _table.Host.Defer(this);
        }
    }

    /// <summary>Takes over a transmission that is waiting for a pool thread. Only one caller succeeds.</summary>
    private bool TryTakeDeferred() => Volatile.Read(ref _isDeferred) && Interlocked.Exchange(ref _isDeferred, false);

    /// <summary>Sends up to <see cref="MaxFramesPerWrite"/> packets. Returns true when there is more to send.</summary>
    private bool TransmitOnce()
    {
        Changes changes = default;
        for (var count = 0; count < MaxFramesPerWrite && TryTakePacket(out var packet, out var frame, out var stamp); count++)
        {
            var isQueued = false;
            try
            {
                isQueued = TryQueue(packet.Span);
                ProbeDirectPath();
            }
            catch (Exception error)
            {
                _table.Host.Logger.TransmissionFailed(Instance, error); // not rethrown: this may be an application thread, and the frame is retried
            }

            lock (_gate)
            {
                if (frame is not null)
                {
                    OutgoingLane.EndSending(frame);
                }

                if (!isQueued)
                {
                    OnFailure(stamp, ref changes);
                }
            }
        }

        Flush();
        bool hasMore;
        lock (_gate)
        {
            hasMore = _isTransmitting = HasWork(_table.Now);
        }

        if (!hasMore)
        {
            _table.BackgroundWork.End();
        }

        ApplyChanges(changes);
        return hasMore;
    }

    /// <summary>Takes the next packet.</summary>
    private bool TryTakePacket(out ReadOnlyMemory<byte> packet, out LaneFrame? frame, out ulong stamp)
    {
        lock (_gate)
        {
            var now = _table.Now;
            (packet, frame, stamp) = (default, null, 0);
            if (_closeReason is not null)
            {
                return false;
            }

            AddReceipts();
            frame = now >= _resumeAt ? _out.Next() : null;
            if (frame is null && !_mustAcknowledge && !_mustRequestAck)
            {
                return false;
            }

            stamp = frame?.Stamp ?? _out.NextStamp();
            var size = WriteHeaders(frame, stamp);
            packet = frame?.Pack(_headers.AsSpan(0, size)) ?? _headers.AsMemory(0, size);
            if (frame?.Attempts > 1)
            {
                _table.Counters.CountRetry();
            }

            (_mustAcknowledge, _mustRequestAck, _forgottenLane, _unacknowledgedBytes, _acknowledgeAt) = (false, false, 0, 0, TimeSpan.MaxValue);
            if (frame is not null && _requestAckAt == TimeSpan.MaxValue)
            {
                _requestAckAt = now + RetrySchedule.AfterNoAnswer(1);
                Arm(_requestAckAt);
            }

            return true;
        }
    }

    private int WriteHeaders(LaneFrame? frame, ulong stamp)
    {
        _table.Host.Header().Write(_headers);
        var writer = new WireWriter(_headers.AsSpan(PacketHeader.Size));
        new LaneHeader
        {
            Target = Instance,
            Lane = _out.Id,
            Number = frame?.Number ?? 0,
            Stamp = stamp,
            FirstCall = frame?.FirstCall ?? 0,
            Created = frame?.Created ?? 0,
            Skipped = frame?.Skipped ?? 0,
            IsEstablished = _out.IsEstablished,
            IsAckRequested = _mustRequestAck || stamp == 0,
            AckedLane = _forgottenLane == 0 ? _in.Id : _forgottenLane,
            Acked = _forgottenLane == 0 ? _in.ReceivedUpTo : _refusedFrame,
            HighestStamp = _forgottenLane == 0 ? _in.HighestStamp : 0,
            Finished = _forgottenLane == 0 ? _in.Finished : 0,
            Window = _table.Window > MinWindow ? _table.Window : 0,
            IsRefusal = _forgottenLane != 0,
        }.Write(ref writer);
        return PacketHeader.Size + writer.Position;
    }

    /// <summary>Adds receipts for the handled messages to a frame. One receipt covers a range of consecutive messages.</summary>
    private void AddReceipts()
    {
        foreach (var (first, count) in _handled.Merge())
        {
            _out.Add(MessageKind.Receipt, first, new Answer(SendOutcome.Handled), count);
        }

        _handled.Clear();
        (_mustAnswer, _answerAt, _unsentAnswers) = (false, TimeSpan.MaxValue, 0);
    }

    /// <summary>
    /// Queues a packet on the current connection to the other node. If there is no connection, the transport dials the node, or another member relays the
    /// packet.
    /// </summary>
    private bool TryQueue(ReadOnlySpan<byte> packet)
    {
        if (_connection is { } current && TryQueue(current, packet))
        {
            return true;
        }

        if (_inboundConnection is { } inbound && inbound != _connection && TryQueue(inbound, packet))
        {
            _connection = inbound;
            return true;
        }

        _connection = _inboundConnection = null;
        return TryQueueForMember(packet) ?? _table.Host.Clients.TrySend(Instance, packet);
    }

    private bool TryQueue(ITransportConnection connection, ReadOnlySpan<byte> packet)
    {
        if (_connectionToFlush != connection)
        {
            Flush();
            _connectionToFlush = connection;
        }

        return connection.TrySendWithoutFlush(packet);
    }

    /// <summary>
    /// Asks the other node for an acknowledgement over a direct connection, while packets go through a relay. A response shows that the direct path works
    /// again. The probe has no frame and no stamp (transmission number), so its failure has no effect.
    /// </summary>
    private void ProbeDirectPath()
    {
        int size;
        lock (_gate)
        {
            var now = _table.Now;
            if (_connection is not RelayedConnection || now < _directProbeAt)
            {
                return;
            }

            _directProbeAt = now + DirectProbeInterval;
            size = WriteHeaders(frame: null, stamp: 0);
        }

        _ = TryQueueForMember(_headers.AsSpan(0, size));
    }

    /// <summary>Queues a packet for the member's endpoint. Returns null when the other node is not in the cluster view.</summary>
    private bool? TryQueueForMember(ReadOnlySpan<byte> packet)
    {
        if (_table.Host.View.Find(Instance.Id) is not { } member)
        {
            return null;
        }

        _endpointToFlush = member.Endpoint;
        return member.Instance == Instance && _table.Host.Transport.TrySendFrameWithoutFlush(_endpointToFlush, packet);
    }

    /// <summary>Writes the queued packets to the network.</summary>
    private void Flush()
    {
        if (_connectionToFlush is { } connection)
        {
            _connectionToFlush = null;
            connection.Flush();
        }

        if (!_endpointToFlush.IsNone)
        {
            var endpoint = _endpointToFlush;
            _endpointToFlush = default;
            _table.Host.Transport.Flush(endpoint);
        }
    }
}
