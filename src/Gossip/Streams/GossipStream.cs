using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using Gossip.Streams;

namespace Gossip;

/// <inheritdoc cref="IGossipStream"/>
[SuppressMessage("Naming", "CA1711", Justification = "Stream is the usual word for it, and AsStream returns it as a System.IO.Stream.")]
[SuppressMessage(
    "Reliability",
    "CA1001",
    Justification = "The CancellationTokenSource has no timer, so there is nothing to release. Handlers may read its token after the stream has ended.")]
public sealed partial class GossipStream : IGossipStream
{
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
        var (input, output) = (new StreamInput(_inputPipe.Reader, this), new StreamOutput(_outputPipe.Writer, this));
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

    /// <inheritdoc/>
    public Stream AsStream() => new StreamAdapter(this);

    /// <inheritdoc/>
    public void Abort(Exception? reason = null) => Fail(StreamEnd.FromException(reason));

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
}
