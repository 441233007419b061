namespace Gossip.ByteStreams;

/// <summary>
/// The kinds of frames that one side of a stream may need to send. <see cref="Answer"/> accepts the stream, and <see cref="Reset"/> aborts it.
/// <see cref="Stop"/> asks the other side to stop sending, and <see cref="Credit"/> allows it to send more. <see cref="End"/> follows the last data frame.
/// </summary>
internal enum StreamFrameKind
{
    None,
    Answer,
    Reset,
    Stop,
    Credit,
    Data,
    End,
}

/// <summary>A frame to send.</summary>
/// <param name="Kind">The kind of the frame.</param>
/// <param name="Offset">
/// In a data frame, the offset of the first byte. In a credit frame, the offset up to which the other side may send. In an end frame, the total
/// number of bytes sent.
/// </param>
/// <param name="Length">In a data frame, the number of bytes.</param>
/// <param name="Ending">The reason for an early end.</param>
internal readonly record struct OutgoingStreamFrame(StreamFrameKind Kind, long Offset = 0, int Length = 0, StreamTermination? Ending = null);

/// <summary>
/// The protocol state of one side of a stream: the offset, flow-control credit and end state of each direction. It holds no data. The owner gets the
/// next frame from <see cref="Next"/>, sends it, and then calls <see cref="OnSent"/>.
/// </summary>
/// <param name="sendLimit">The initial credit: the number of bytes that this side may send before it is granted more.</param>
/// <param name="window">The first receive window: the number of bytes that this side accepts beyond those that its reader has consumed.</param>
/// <param name="isAnswerPending">Whether the other side opened the stream and is waiting for this side to accept it.</param>
internal sealed class StreamState(long sendLimit, int window, bool isAnswerPending)
{
    /// <summary>
    /// New credit is sent each time the reader has consumed half the window. A lower threshold would cause many credit frames, and a higher one would
    /// stall senders.
    /// </summary>
    private const int CreditThresholdDivisor = 2;

    private long _sendLimit = sendLimit;
    private int _window = window;
    private long _receiveLimit = window;
    private long _earlierLimit = window;
    private int _grownBy;
    private long _sent;
    private long _received;
    private long _consumed;
    private bool _isAnswerPending = isAnswerPending;
    private bool _hasSentEnd;
    private bool _hasReceivedStop;
    private bool _hasReceivedEnd;
    private bool _isReaderStopped;
    private bool _readerNeedsMore;
    private bool _isStopPending;
    private bool _isClosed;
    private StreamTermination? _endReason;
    private StreamTermination? _stopReason;
    private StreamTermination? _resetReason;

    /// <summary>Lets the window grow while it holds up a reader that could go faster.</summary>
    public WindowBudget Growth { get; init; } = WindowBudget.None;

    /// <summary>The number of received bytes.</summary>
    public long Received => _received;

    /// <summary>Whether received bytes are dropped, because the reader has stopped.</summary>
    public bool IsDiscardingInput => _isReaderStopped;

    /// <summary>Whether the stream has ended: no frames are expected or due, and the reader has consumed everything.</summary>
    public bool IsFinished => _isClosed || (HaveBothDirectionsEnded && !IsAnswerOrResetDue);

    /// <summary>Whether the next frame is an answer, a reset, a stop or credit. Such frames are small, and the other side waits for them.</summary>
    public bool IsUrgent => !_isClosed && IsControlFrameDue;

    private bool HaveBothDirectionsEnded => _hasSentEnd && _hasReceivedEnd && _consumed == _received;

    private bool IsAnswerOrResetDue => _isAnswerPending || _resetReason is not null;

    private bool IsControlFrameDue => IsAnswerOrResetDue || _isStopPending || IsCreditDue;

    private bool IsCreditDue => !_hasReceivedEnd && !_isReaderStopped && _consumed + _window - _receiveLimit >= CreditThreshold;

    /// <summary>
    /// The smallest credit that is worth a frame. If the reader waits for more bytes and the sender has used up its credit, any credit is sent, because both
    /// sides would otherwise wait forever.
    /// </summary>
    private int CreditThreshold => _readerNeedsMore && _received == _receiveLimit ? 1 : Math.Max(1, _window / CreditThresholdDivisor);

    /// <summary>Gets the next frame to send.</summary>
    /// <param name="available">The number of bytes waiting to be sent.</param>
    /// <param name="completed">Whether the writer has completed, so that no more bytes will follow.</param>
    public OutgoingStreamFrame Next(long available, bool completed)
    {
        if (_isClosed)
        {
            return default;
        }

        if (_isAnswerPending)
        {
            return new OutgoingStreamFrame(StreamFrameKind.Answer);
        }

        if (_resetReason is { } reset)
        {
            return new OutgoingStreamFrame(StreamFrameKind.Reset, Ending: reset);
        }

        if (_isStopPending)
        {
            return new OutgoingStreamFrame(StreamFrameKind.Stop, Ending: _stopReason);
        }

        if (IsCreditDue)
        {
            return new OutgoingStreamFrame(StreamFrameKind.Credit, _consumed + _window);
        }

        if (_hasSentEnd)
        {
            return default;
        }

        var hasSentAll = completed && available == 0;
        if (_endReason is not null || _hasReceivedStop || hasSentAll)
        {
            return new OutgoingStreamFrame(StreamFrameKind.End, _sent, Ending: _endReason);
        }

        var length = (int)Math.Min(Math.Min(available, _sendLimit - _sent), StreamPacket.MaxPayload);
        return length > 0 ? new OutgoingStreamFrame(StreamFrameKind.Data, _sent, length) : default;
    }

    /// <summary>Records that a frame was sent.</summary>
    public void OnSent(in OutgoingStreamFrame frame)
    {
        switch (frame.Kind)
        {
            case StreamFrameKind.Answer:
                _isAnswerPending = false;
                break;
            case StreamFrameKind.Reset:
                _isClosed = true;
                break;
            case StreamFrameKind.Stop:
                _isStopPending = false;
                break;
            case StreamFrameKind.Credit:
                _earlierLimit = _receiveLimit;
                _receiveLimit = frame.Offset;
                break;
            case StreamFrameKind.Data:
                _sent += frame.Length;
                break;
            case StreamFrameKind.End:
                _hasSentEnd = true;
                break;
        }
    }

    /// <summary>Processes received bytes.</summary>
    /// <returns>A description of the protocol violation, or null if the bytes are in sequence and within the granted credit.</returns>
    public string? OnData(long offset, int length)
    {
        if (_hasReceivedEnd)
        {
            return "bytes arrived after the end";
        }

        if (offset != _received)
        {
            return $"byte {offset} arrived where byte {_received} was expected";
        }

        if (length == 0 || length > _receiveLimit - _received)
        {
            return $"{length} bytes arrived, but {_receiveLimit - _received} were allowed";
        }

        _received += length;
        if (_isReaderStopped)
        {
            _consumed = _received;
        }

        return null;
    }

    /// <summary>Processes the frame with which the other side ends its output.</summary>
    /// <returns>A description of the protocol violation, or null if the end is valid.</returns>
    public string? OnEnd(long offset)
    {
        if (_hasReceivedEnd)
        {
            return "the stream ended twice";
        }

        if (offset != _received)
        {
            return $"the stream ended after {offset} bytes, but {_received} bytes arrived";
        }

        _hasReceivedEnd = true;
        _isStopPending = false; // the other side has stopped already
        return null;
    }

    /// <summary>Processes credit that the other side has granted.</summary>
    public void OnCredit(long upTo) => _sendLimit = Math.Max(_sendLimit, upTo);

    /// <summary>Processes the request of the other side to stop sending.</summary>
    public void OnStop() => _hasReceivedStop = true;

    /// <summary>Records that the reader has consumed bytes.</summary>
    /// <param name="count">The number of bytes.</param>
    /// <param name="needsMore">Whether the reader has examined the remaining bytes, and cannot consume them until more arrive.</param>
    public void Consume(long count, bool needsMore = false)
    {
        _consumed = Math.Min(_consumed + count, _received);
        _readerNeedsMore = needsMore;

        // The reader has had all that the sender was allowed, before the sender learned of further credit.
        var hasWaitedForCredit = count > 0 && _consumed == _received && (_received == _earlierLimit || _received == _receiveLimit);
        if (hasWaitedForCredit && !IsFinished && Growth.TryDouble(_window))
        {
            _grownBy += _window;
            _window *= 2;
        }
    }

    /// <summary>Gives back what the window has grown by. Called when the stream has ended.</summary>
    public void ReturnGrowth()
    {
        Growth.Return(_grownBy);
        _grownBy = 0;
    }

    /// <summary>Records that the reader has stopped.</summary>
    public void StopReading(in StreamTermination? reason)
    {
        if (!_isReaderStopped)
        {
            _isReaderStopped = true;
            _consumed = _received;
            _isStopPending = !_hasReceivedEnd;
            _stopReason = reason;
        }
    }

    /// <summary>Ends sending early. Bytes that were not sent yet are dropped.</summary>
    public void EndSending(in StreamTermination reason) => _endReason ??= reason;

    /// <summary>Aborts both directions, and schedules a reset frame for the other side.</summary>
    public void Abort(in StreamTermination reason) => _resetReason ??= reason;

    /// <summary>Ends both directions without sending anything.</summary>
    public void Close() => _isClosed = true;
}
