using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using Gossip.ByteStreams;
using Gossip.Wire;

namespace Gossip;

/// <inheritdoc cref="IGossipStream"/>
[SuppressMessage("Naming", "CA1711", Justification = "Stream is the usual word for it, and AsStream returns it as a System.IO.Stream.")]
[SuppressMessage(
    "Reliability",
    "CA1001",
    Justification = "The CancellationTokenSource has no timer, so there is nothing to release. Handlers may read its token after the stream has ended.")]
public sealed class GossipStream : IGossipStream
{
    // The lock of the link guards all state.
    private readonly StreamLink _link;
    private readonly StreamState _state;
    private readonly StreamSlot _slot;
    private readonly Pipe _inputPipe;
    private readonly Pipe _outputPipe;
    private readonly CancellationTokenSource _aborted = new();
    private bool _isOutputComplete;
    private bool _isOutputStopped;
    private bool _hasFailed;

    internal GossipStream(StreamLink link, StreamKey key, StreamState state, StreamParameters parameters, StreamSlot slot)
    {
        _link = link;
        _state = state;
        _slot = slot;
        Key = key;
        Type = parameters.Type;
        Headers = parameters.Headers;
        _inputPipe = new Pipe(parameters.InputPipe);
        _outputPipe = new Pipe(parameters.OutputPipe);
        var input = new StreamInput(_inputPipe.Reader, this);
        var output = new StreamOutput(_outputPipe.Writer, this);
        var isUncompressed = parameters.Compression == StreamCompression.None;
        Input = isUncompressed ? input : new CompressedInput(input, parameters.Compression, this);
        Output = isUncompressed ? output : new CompressedOutput(output, parameters.Compression);
    }

    /// <summary>
    /// Gets the reader for the bytes that the other side sends. To stop the other side from sending, complete the reader early. Flushes of the other
    /// side's <see cref="Output"/> then report completion, or fail if you passed an exception. A read of an aborted stream fails with
    /// <see cref="StreamAbortedException"/>, even when there are unread bytes.
    /// </summary>
    public PipeReader Input { get; }

    /// <summary>
    /// Gets the writer for bytes to the other side. A flush waits if the other side reads too slowly. Complete the writer to end this direction after
    /// the last byte. Complete it with an exception to end the direction at once; reads on the other side then fail. When a flush returns a result
    /// with <c>IsCompleted</c> set, the other side has stopped reading.
    /// </summary>
    public PipeWriter Output { get; }

    /// <inheritdoc/>
    public NodeInstance Peer => _link.Peer;

    /// <inheritdoc/>
    public int Type { get; }

    /// <inheritdoc/>
    public IReadOnlyDictionary<string, string> Headers { get; }

    internal StreamKey Key { get; }

    /// <summary>Cancelled when the stream is aborted.</summary>
    internal CancellationToken Aborted => _aborted.Token;

    internal StreamSlot Slot => _slot;

    internal bool IsUrgent => _state.IsUrgent;

    internal bool IsFinished => _state.IsFinished;

    /// <summary>The number of received bytes, for tests.</summary>
    internal long BytesReceived
    {
        get
        {
            lock (_link.Gate)
            {
                return _state.Received;
            }
        }
    }

    internal bool HasFailed
    {
        get
        {
            lock (_link.Gate)
            {
                return _hasFailed;
            }
        }
    }

    /// <inheritdoc/>
    public Stream AsStream() => new StreamAdapter(this);

    /// <inheritdoc/>
    public void Abort(Exception? reason = null) => Fail(StreamTermination.FromException(reason));

    /// <summary>
    /// Releases the stream. If <see cref="Output"/> is complete, written bytes are still sent, and unread bytes are dropped. Otherwise the stream is
    /// aborted, so that the other side does not mistake partial output for a complete stream. This method does not wait for the bytes to be sent.
    /// </summary>
    /// <returns>A completed task.</returns>
    public ValueTask DisposeAsync()
    {
        Release();
        return default;
    }

    internal void Release()
    {
        AbortUnlessComplete();
        Input.Complete();
        Output.Complete();
    }

    internal void OnConsumed(long count, bool needsMore)
    {
        lock (_link.Gate)
        {
            _state.Consume(count, needsMore);
            _link.Schedule(this);
        }
    }

    internal void OnInputCompleted(Exception? error)
    {
        lock (_link.Gate)
        {
            _inputPipe.Writer.Complete();
            _state.StopReading(error is null ? null : StreamTermination.FromException(error));
            _link.Schedule(this);
        }
    }

    /// <summary>Called with the lock held, when the link has removed the stream.</summary>
    internal void OnRemoved()
    {
        _state.ReturnGrowth();
        _slot.Release();
    }

    internal void OnWritten()
    {
        lock (_link.Gate)
        {
            _link.Schedule(this);
        }
    }

    internal void OnOutputCompleted(Exception? error)
    {
        lock (_link.Gate)
        {
            _isOutputComplete = true;
            if (error is not null)
            {
                _state.EndSending(StreamTermination.FromException(error));
            }

            _link.Schedule(this);
        }
    }

    /// <summary>Aborts both directions on both sides.</summary>
    internal void Fail(in StreamTermination ending)
    {
        lock (_link.Gate)
        {
            FailLocked(ending, notifyPeer: true);
        }
    }

    private void AbortUnlessComplete()
    {
        lock (_link.Gate)
        {
            if (!_isOutputComplete && !_isOutputStopped)
            {
                FailLocked(StreamTermination.Disposed, notifyPeer: true);
            }
        }
    }

    // The methods below must be called with the lock held.

    /// <summary>Aborts both directions on this side.</summary>
    /// <param name="ending">The reason.</param>
    /// <param name="notifyPeer">Whether to abort the stream on the other side, too.</param>
    internal void FailLocked(in StreamTermination ending, bool notifyPeer)
    {
        if (!_hasFailed && !_state.IsFinished)
        {
            _hasFailed = true;
            _link.Counters.Aborted.Add();
            var error = new StreamAbortedException(Peer, ending);
            StopOutput(error); // stop the output first, so that no write can succeed after a read has failed
            _inputPipe.Writer.Complete(error); // no effect when this direction had already ended normally
            _state.Abort(ending);
            _ = _aborted.CancelAsync().ContinueWith( // asynchronously, because the callbacks are user code; their exceptions are ignored
                static task => _ = task.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
        }

        if (!notifyPeer)
        {
            _state.Close();
        }

        _link.Schedule(this);
    }

    internal void OnFrame(MessageKind kind, in StreamFrame frame)
    {
        var problem = kind switch
        {
            MessageKind.StreamData => OnData(frame),
            MessageKind.StreamEnd => OnEnd(frame),
            _ => null,
        };
        if (problem is not null)
        {
            _link.OnViolation(problem);
            FailLocked(StreamTermination.ProtocolViolation(problem), notifyPeer: true);
            return;
        }

        switch (kind)
        {
            case MessageKind.StreamCredit:
                _state.OnCredit(frame.Offset);
                break;
            case MessageKind.StreamStop:
                _state.OnStop();
                StopOutput(frame.Ending is { } stop ? new StreamAbortedException(Peer, stop) : null);
                break;
            case MessageKind.StreamReset:
                FailLocked(frame.Ending ?? StreamTermination.FromException(null), notifyPeer: false);
                break;
        }

        _link.Schedule(this);
    }

    /// <summary>Sends the next frame, if there is one and the connection has room.</summary>
    /// <returns>False if the connection's send queue is full. In that case the state of the stream is unchanged.</returns>
    internal bool TryWriteFrame(in PacketHeader header, byte[] packet, out bool hasFrame)
    {
        ReadResult read = default;
        var hasRead = !_isOutputStopped && _outputPipe.Reader.TryRead(out read);
        var frame = _state.Next(read.Buffer.Length, _isOutputStopped || read.IsCompleted);
        hasFrame = frame.Kind != StreamFrameKind.None;
        var sent = hasFrame && _link.Connection.TryQueue(new(packet.AsSpan(0, Write(packet, header, frame, read.Buffer))) { IsBulk = true });
        if (hasRead)
        {
            // Do not mark unsent bytes as examined, or the pipe would not return them again until more bytes are written.
            _outputPipe.Reader.AdvanceTo(sent && frame.Kind == StreamFrameKind.Data ? read.Buffer.GetPosition(frame.Length) : read.Buffer.Start);
        }

        if (sent)
        {
            _state.OnSent(frame);
            _link.Counters.BytesOut.Add(frame.Length);
            if (frame.Kind == StreamFrameKind.End)
            {
                StopOutput(null);
            }
        }

        return sent || !hasFrame;
    }

    private int Write(byte[] packet, in PacketHeader header, in OutgoingStreamFrame frame, in ReadOnlySequence<byte> pending) => frame.Kind switch
    {
        StreamFrameKind.Answer => StreamPacket.WriteAnswer(packet, header, new(Peer, Key.Number), StreamOpenResult.Accepted, _link.Window),
        StreamFrameKind.Data => StreamPacket.WriteData(packet, header, Key, frame.Offset, pending.Slice(0, frame.Length)),
        StreamFrameKind.Credit => StreamPacket.WriteFrame(packet, header, MessageKind.StreamCredit, Key, frame.Offset),
        StreamFrameKind.End => StreamPacket.WriteFrame(packet, header, MessageKind.StreamEnd, Key, frame.Offset, frame.Ending),
        StreamFrameKind.Stop => StreamPacket.WriteFrame(packet, header, MessageKind.StreamStop, Key, ending: frame.Ending),
        _ => StreamPacket.WriteFrame(packet, header, MessageKind.StreamReset, Key, ending: frame.Ending),
    };

    private string? OnData(in StreamFrame frame)
    {
        var payload = frame.Payload;
        if (_state.OnData(frame.Offset, payload.Length) is { } problem)
        {
            return problem;
        }

        _link.Counters.BytesIn.Add(payload.Length);
        if (!_state.IsDiscardingInput && !_hasFailed)
        {
            payload.CopyTo(_inputPipe.Writer.GetSpan(payload.Length));
            _inputPipe.Writer.Advance(payload.Length);
            var flushing = _inputPipe.Writer.FlushAsync(CancellationToken.None);
            _ = flushing.IsCompleted; // the flush never waits: the pipe needs no limit, because the receive window bounds its content
        }

        return null;
    }

    private string? OnEnd(in StreamFrame frame)
    {
        var problem = _state.OnEnd(frame.Offset);
        if (problem is null && frame.Ending is { } ending)
        {
            _inputPipe.Writer.Complete(new StreamAbortedException(Peer, ending));
            _state.StopReading(null); // unread bytes are lost
        }
        else if (problem is null)
        {
            _inputPipe.Writer.Complete();
        }

        return problem;
    }

    /// <summary>Stops reading from the output pipe. The writer's next flush reports completion, or throws <paramref name="error"/>.</summary>
    private void StopOutput(Exception? error)
    {
        if (!_isOutputStopped)
        {
            _isOutputStopped = true;
            _outputPipe.Reader.Complete(error);
        }
    }
}
