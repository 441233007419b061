using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// The sending side of a lane, which is an ordered sequence of frames with messages and answers for one generation of another node. Each frame is kept until
/// it is acknowledged, and is sent again if it is lost.
/// </summary>
/// <remarks>
/// As in QUIC (RFC 9002 §3), each transmission has its own number, called the stamp. An acknowledgement names the highest stamp that arrived. An
/// unacknowledged frame with a lower stamp is considered lost. It is sent again together with all later frames, because the other node accepts frames only in
/// order.
/// </remarks>
/// <param name="id">The number of the lane. A later lane to the same node has a higher number.</param>
internal sealed class OutgoingLane(ulong id)
{
    /// <summary>The largest frame that several messages share, in bytes. Such a frame has negligible overhead, and is still written and read quickly.</summary>
    public const int SharedFrameSize = (32 * 1024) - LaneFrame.HeaderRoom;

    private const int MinFrameSize = 1024;

    private const int AnswerStep = 64 * 1024;

    /// <summary>The limit for sent, unacknowledged bytes. It is enough to keep a fast connection busy, and fits the send queue of a slow one.</summary>
    private const int MaxBytesInFlight = 4 << 20;

    /// <summary>
    /// The size of the calls in all frames, from which further ones wait outside. A frame can take twice its size, and keeps a call beyond its timeout.
    /// </summary>
    private const int MaxCallBytes = 4 * MaxBytesInFlight;

    private readonly List<LaneFrame> _frames = []; // the unacknowledged frames, in order
    private int _framesInFlight; // the number of frames at the start of _frames that are in flight
    private ulong _lastNumber;
    private ulong _lastStamp;
    private ulong _lastCall;
    private ulong _rewindStamp; // the last stamp before the latest rewind; failures up to this stamp cause no further rewind
    private int _bytesInFlight;
    private int _lastSize = MinFrameSize;

    public ulong Id { get; private set; } = id;

    /// <summary>Whether the other node has acknowledged a frame.</summary>
    public bool IsEstablished { get; private set; }

    /// <summary>The size of all unacknowledged frames, in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>The size of the answers in unacknowledged frames, in bytes.</summary>
    public long AnswerBytes
    {
        get;
        private set
        {
            field = value;
            CountAnswers(value - (value % AnswerStep));
        }
    }

    /// <summary><see cref="AnswerBytes"/> in coarse steps, so that small answers do not contend for the counter that all lanes share.</summary>
    public long CountedAnswerBytes { get; private set; }

    /// <summary>Gets each change of <see cref="CountedAnswerBytes"/>.</summary>
    public Action<long>? OnAnswersCounted { get; init; }

    public bool HasFramesInFlight => _framesInFlight > 0;

    /// <summary>Whether any unacknowledged frame contains answers.</summary>
    public bool HasAnswers => AnswerBytes > 0;

    public bool IsFull => Bytes - AnswerBytes >= MaxCallBytes;

    public bool HasUnsent => _framesInFlight < _frames.Count;

    /// <summary>Whether several full frames are unsent, so that waiting for more messages would not improve batching.</summary>
    public bool HasBacklog => Bytes - _bytesInFlight >= 4 * SharedFrameSize;

    /// <summary>The number of messages and requests that were added since a frame was last taken.</summary>
    public int UnsentCalls { get; private set; }

    /// <summary>Whether a frame can be sent now.</summary>
    public bool HasNext => HasUnsent && (_framesInFlight == 0 || _bytesInFlight < MaxBytesInFlight);

    public ulong LastCall => _lastCall;

    public void Resume(ulong lastCall) => _lastCall = lastCall;

    /// <summary>Adds a message or request, and returns its sequence number.</summary>
    public ulong Add(in LaneMessage message, MessageMode mode, LaneTime time, bool isImpatient = false, bool failsFast = false)
    {
        var frame = GetWritableFrame(message.SizeBound);
        var created = 0UL;
        if (frame.Calls == 0)
        {
            frame.FirstCall = _lastCall + 1;
            frame.Opened = time.Now;
            frame.Created = (ulong)time.UtcTicks;
        }
        else if (time.Now - frame.Opened >= TimeSpan.FromMilliseconds(1))
        {
            created = (ulong)time.UtcTicks;
        }

        Commit(frame, message.Write(frame.Free, created, isImpatient), mode);
        frame.MayFailFast |= failsFast;
        UnsentCalls++;
        return ++_lastCall;
    }

    /// <summary>Adds the answer to a message from the other node.</summary>
    public void Add(MessageKind kind, ulong call, in Answer answer, int count = 1)
    {
        var frame = GetWritableFrame(AnswerFields.SizeBound(answer));
        Commit(frame, DataPacket.AppendAnswer(frame.Free, kind, new DeliveryAddress(default, call), answer, count), mode: null);
    }

    /// <summary>Adds the cancellation of a request, so that the other node can cancel its handler.</summary>
    public void Cancel(ulong call)
    {
        var frame = GetWritableFrame(DataPacket.MaxFraming + DeliveryAddress.MaxSize);
        Commit(frame, DataPacket.AppendCancel(frame.Free, new DeliveryAddress(default, call)), mode: null);
    }

    /// <summary>Takes the next frame to send. Call <see cref="LaneFrame.EndSending"/> afterwards.</summary>
    public LaneFrame? Next()
    {
        if (!HasNext)
        {
            return null;
        }

        var frame = _frames[_framesInFlight++];
        UnsentCalls = 0;
        _bytesInFlight += frame.Cost;
        frame.Attempts++;
        frame.Stamp = ++_lastStamp;
        frame.IsSending = true;
        return frame;
    }

    /// <summary>Gets the stamp for a packet that has no frame.</summary>
    public ulong NextStamp() => ++_lastStamp;

    /// <summary>Removes the acknowledged frames. If the oldest remaining frame was lost, marks all remaining frames to be sent again.</summary>
    /// <param name="upTo">The frame number up to which the other node has received all frames.</param>
    /// <param name="highestStamp">The highest stamp that the other node has received.</param>
    /// <param name="isFrameLost">Whether a frame was lost.</param>
    /// <returns>Whether any frame was newly acknowledged.</returns>
    public bool OnAcknowledged(ulong upTo, ulong highestStamp, out bool isFrameLost)
    {
        var count = 0;
        for (; count < _frames.Count && _frames[count].Number <= upTo && _frames[count].Attempts > 0; count++)
        {
            _bytesInFlight -= count < _framesInFlight ? _frames[count].Cost : 0;
            Release(_frames[count]);
        }

        _frames.RemoveRange(0, count);
        _framesInFlight = Math.Max(0, _framesInFlight - count);
        IsEstablished |= count > 0;
        isFrameLost = _framesInFlight > 0 && _frames[0].Stamp <= highestStamp;
        if (isFrameLost)
        {
            Rewind();
        }

        return count > 0;
    }

    /// <summary>
    /// Marks all frames to be sent again (<see cref="Rewind"/>), after a transmission did not reach the network. Returns false, and does not rewind, if the
    /// lane has already been rewound since that transmission.
    /// </summary>
    public bool OnFailure(ulong stamp)
    {
        if (_frames.Find(frame => frame.Stamp == stamp) is { } frame && frame.Failures < frame.Attempts)
        {
            frame.Failures++;
        }

        if (stamp <= _rewindStamp)
        {
            return false;
        }

        Rewind();
        return true;
    }

    /// <summary>Whether the message with this number is in the newest frame.</summary>
    public bool IsInLastFrame(ulong call) => call >= _frames[^1].FirstCall;

    /// <summary>Finds the frame of a message or request. Returns null when that frame was acknowledged or cleared.</summary>
    public LaneFrame? Find(ulong call)
    {
        LaneFrame? nearest = null;
        var low = 0;
        var high = _frames.Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (_frames[middle].CallsBefore < call)
            {
                nearest = _frames[middle];
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return nearest is not null && call >= nearest.FirstCall && call - nearest.FirstCall < (ulong)nearest.Calls ? nearest : null;
    }

    /// <summary>Gets the calls of the frames with <see cref="LaneFrame.MayFailFast"/> that have certainly not reached the network, once.</summary>
    public IEnumerable<ulong> TakeUndeliveredToFailFast()
    {
        foreach (var frame in _frames.Where(static frame => frame is { MayFailFast: true, IsKnownUndelivered: true }))
        {
            frame.MayFailFast = false;
            for (var i = 0; i < frame.Calls; i++)
            {
                yield return frame.FirstCall + (ulong)i;
            }
        }
    }

    /// <summary>Removes the content of all frames, when no caller is waiting for an outcome. The frames keep their numbers, so the lane can continue.</summary>
    public void Clear()
    {
        foreach (var frame in _frames)
        {
            Bytes -= frame.Size;
            AnswerBytes -= frame.AnswerSize;
            frame.Clear();
            Bytes += frame.Size;
            AnswerBytes += frame.AnswerSize;
        }

        _bytesInFlight = _frames.Take(_framesInFlight).Sum(static frame => frame.Cost);
    }

    /// <summary>
    /// Returns <paramref name="refused"/> if the other node certainly accepted neither that frame nor any later one. Otherwise returns
    /// <see cref="ulong.MaxValue"/>. For example, if the refused frame was sent twice, the node may have accepted the first copy and later frames.
    /// </summary>
    /// <param name="refused">The number of the frame that the other node refused, or 0 for none.</param>
    public ulong FirstRefused(ulong refused) =>
        _frames.Exists(frame => frame.Number == refused && frame.Attempts - frame.Failures <= 1) ? refused : ulong.MaxValue;

    /// <summary>
    /// Continues under a new lane number, because the other node has forgotten this lane. Frames that the other node may have handled are removed.
    /// </summary>
    /// <param name="next">The number of the new lane.</param>
    /// <param name="refused">The number of the frame that the other node refused, or 0 for none.</param>
    /// <returns>The number of messages in the remaining frames.</returns>
    public int Restart(ulong next, ulong refused)
    {
        var first = FirstRefused(refused);
        _frames.RemoveAll(frame =>
        {
            if (!frame.IsKnownUnhandled(first))
            {
                Release(frame);
                return true;
            }

            return false;
        });
        _lastNumber = 0;
        foreach (var frame in _frames)
        {
            frame.Number = ++_lastNumber;
            frame.Attempts = 0;
            frame.Failures = 0;
        }

        Id = next;
        IsEstablished = false;
        Rewind();
        return _frames.Sum(static frame => frame.Messages + frame.Skipped);
    }

    public void Drop()
    {
        _frames.ForEach(Release);
        _frames.Clear();
        Rewind();
    }

    /// <summary>Marks all unacknowledged frames as unsent, so that they are sent again.</summary>
    public void Rewind()
    {
        _framesInFlight = 0;
        _bytesInFlight = 0;
        _rewindStamp = _lastStamp;
    }

    private bool CanAppend(LaneFrame frame, int size)
    {
        var fits = frame.Free.Length >= size && frame.Size + size <= SharedFrameSize;

        // The calls of a frame have consecutive numbers, and Restart may have removed those after it.
        return fits && (frame.Calls == 0 || frame.FirstCall + (ulong)frame.Calls == _lastCall + 1);
    }

    private LaneFrame GetWritableFrame(int size)
    {
        if (_frames.Count > _framesInFlight && _frames[^1] is { Attempts: 0 } last && CanAppend(last, size))
        {
            return last;
        }

        _lastSize = _frames.Count > _framesInFlight ? Math.Min(2 * _lastSize, SharedFrameSize) : Math.Max(_lastSize / 2, MinFrameSize); // grows with a backlog
        var frame = new LaneFrame(Math.Max(size, _lastSize)) { Number = ++_lastNumber, CallsBefore = _lastCall };
        _frames.Add(frame);
        return frame;
    }

    private void Commit(LaneFrame frame, int size, MessageMode? mode)
    {
        frame.Add(size, mode);
        Bytes += size;
        AnswerBytes += mode is null ? size : 0;
    }

    private void CountAnswers(long bytes)
    {
        if (bytes != CountedAnswerBytes)
        {
            OnAnswersCounted?.Invoke(bytes - CountedAnswerBytes);
            CountedAnswerBytes = bytes;
        }
    }

    private void Release(LaneFrame frame)
    {
        Bytes -= frame.Size;
        AnswerBytes -= frame.AnswerSize;
        frame.Release();
    }
}
