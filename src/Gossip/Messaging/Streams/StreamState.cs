namespace Gossip.Messaging;

/// <summary>
/// The kinds of frames that one side of a stream may need to send. <see cref="Answer"/> accepts the stream, and <see cref="Reset"/> aborts it.
/// <see cref="Stop"/> asks the other side to stop sending, and <see cref="Credit"/> allows it to send more. <see cref="End"/> follows the last data frame.
/// </summary>
internal enum StreamStep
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
/// <param name="Step">The kind of the frame.</param>
/// <param name="Offset">
/// In a data frame, the offset of the first byte. In a credit frame, the offset up to which the other side may send. In an end frame, the total
/// number of bytes sent.
/// </param>
/// <param name="Length">In a data frame, the number of bytes.</param>
/// <param name="Ending">The reason for an early end.</param>
internal readonly record struct StreamStepFrame(StreamStep Step, long Offset = 0, int Length = 0, StreamEnd? Ending = null);

/// <summary>
/// The protocol state of one side of a stream: the offset, flow-control credit and end state of each direction. It holds no data. The owner gets the
/// next frame from <see cref="Next"/>, sends it, and then calls <see cref="OnSent"/>.
/// </summary>
/// <param name="limit">The initial credit: the number of bytes that this side may send before it is granted more.</param>
/// <param name="window">The receive window: the number of bytes that this side accepts beyond those that its reader has consumed.</param>
/// <param name="owesAnswer">Whether the other side opened the stream and is waiting for this side to accept it.</param>
internal sealed class StreamState(long limit, int window, bool owesAnswer)
{
    /// <summary>
    /// New credit is sent each time the reader has consumed half the window. A lower threshold would cause many credit frames, and a higher one would
    /// stall senders.
    /// </summary>
    private const int CreditPart = 2;

    private long _limit = limit;
    private long _granted = window;
    private long _sent;
    private long _received;
    private long _consumed;
    private bool _owesAnswer = owesAnswer;
    private bool _hasEnded;
    private bool _isStopped;
    private bool _gotEnd;
    private bool _readerIsGone;
    private bool _owesStop;
    private bool _isClosed;
    private StreamEnd? _ending;
    private StreamEnd? _stop;
    private StreamEnd? _reset;

    /// <summary>The number of sent bytes.</summary>
    public long Sent => _sent;

    /// <summary>The number of received bytes.</summary>
    public long Received => _received;

    /// <summary>Whether received bytes are dropped, because the reader has stopped.</summary>
    public bool Discards => _readerIsGone;

    /// <summary>Whether the stream has ended: no frames are expected or due, and the reader has consumed everything.</summary>
    public bool IsOver =>
        _isClosed || (_hasEnded && _gotEnd && _consumed == _received && !_owesAnswer && _reset is null);

    /// <summary>Whether the next frame is an answer, a reset, a stop or credit. Such frames are small, and the other side waits for them.</summary>
    public bool IsUrgent => !_isClosed && (_owesAnswer || _reset is not null || _owesStop || OwesCredit);

    private bool OwesCredit => !_gotEnd && !_readerIsGone && _consumed + window - _granted >= Math.Max(1, window / CreditPart);

    /// <summary>Gets the next frame to send.</summary>
    /// <param name="available">The number of bytes waiting to be sent.</param>
    /// <param name="completed">Whether the writer has completed, so that no more bytes will follow.</param>
    public StreamStepFrame Next(long available, bool completed)
    {
        if (_isClosed)
        {
            return default;
        }

        if (_owesAnswer)
        {
            return new StreamStepFrame(StreamStep.Answer);
        }

        if (_reset is { } reset)
        {
            return new StreamStepFrame(StreamStep.Reset, Ending: reset);
        }

        if (_owesStop)
        {
            return new StreamStepFrame(StreamStep.Stop, Ending: _stop);
        }

        if (OwesCredit)
        {
            return new StreamStepFrame(StreamStep.Credit, _consumed + window);
        }

        if (_hasEnded)
        {
            return default;
        }

        if (_ending is not null || _isStopped || (completed && available == 0))
        {
            return new StreamStepFrame(StreamStep.End, _sent, Ending: _ending);
        }

        var length = (int)Math.Min(Math.Min(available, _limit - _sent), StreamPacket.MaxPayload);
        return length > 0 ? new StreamStepFrame(StreamStep.Data, _sent, length) : default;
    }

    /// <summary>Records that a frame was sent.</summary>
    public void OnSent(in StreamStepFrame saying)
    {
        switch (saying.Step)
        {
            case StreamStep.Answer:
                _owesAnswer = false;
                break;
            case StreamStep.Reset:
                _isClosed = true;
                break;
            case StreamStep.Stop:
                _owesStop = false;
                break;
            case StreamStep.Credit:
                _granted = saying.Offset;
                break;
            case StreamStep.Data:
                _sent += saying.Length;
                break;
            case StreamStep.End:
                _hasEnded = true;
                break;
            default:
                break;
        }
    }

    /// <summary>Processes received bytes.</summary>
    /// <returns>A description of the protocol violation, or null if the bytes are in sequence and within the granted credit.</returns>
    public string? OnData(long offset, int length)
    {
        if (_gotEnd)
        {
            return "bytes arrived after the end";
        }

        if (offset != _received)
        {
            return $"byte {offset} arrived where byte {_received} was expected";
        }

        if (length == 0 || length > _granted - _received)
        {
            return $"{length} bytes arrived, but {_granted - _received} were allowed";
        }

        _received += length;
        if (_readerIsGone)
        {
            _consumed = _received;
        }

        return null;
    }

    /// <summary>Processes the frame with which the other side ends its output.</summary>
    /// <returns>A description of the protocol violation, or null if the end is valid.</returns>
    public string? OnEnd(long offset)
    {
        if (_gotEnd)
        {
            return "the stream ended twice";
        }

        if (offset != _received)
        {
            return $"the stream ended after {offset} bytes, but {_received} bytes arrived";
        }

        _gotEnd = true;
        _owesStop = false; // the other side has stopped already
        return null;
    }

    /// <summary>Processes credit that the other side has granted.</summary>
    public void OnCredit(long upTo) => _limit = Math.Max(_limit, upTo);

    /// <summary>Processes the request of the other side to stop sending.</summary>
    public void OnStop() => _isStopped = true;

    /// <summary>Records that the reader has consumed bytes.</summary>
    public void Consume(long count) => _consumed = Math.Min(_consumed + count, _received);

    /// <summary>Records that the reader has stopped.</summary>
    public void StopReading(in StreamEnd? why)
    {
        if (!_readerIsGone)
        {
            _readerIsGone = true;
            _consumed = _received;
            _owesStop = !_gotEnd;
            _stop = why;
        }
    }

    /// <summary>Ends sending early. Bytes that were not sent yet are dropped.</summary>
    public void EndSending(in StreamEnd why) => _ending ??= why;

    /// <summary>Aborts both directions, and schedules a reset frame for the other side.</summary>
    public void Abort(in StreamEnd why) => _reset ??= why;

    /// <summary>Ends both directions without sending anything.</summary>
    public void Close() => _isClosed = true;
}
