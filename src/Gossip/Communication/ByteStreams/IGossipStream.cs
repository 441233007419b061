using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;

namespace Gossip;

/// <summary>
/// A bidirectional byte stream between two nodes. <see cref="IGossipStreams.OpenAsync"/> returns one, and <see cref="IGossipStreams.Handle"/> passes
/// one to its handler. All bytes arrive in order. If the stream is aborted, a pending read or write fails with <see cref="StreamAbortedException"/>,
/// so a truncated stream never looks complete.
/// </summary>
/// <remarks>
/// The two directions end independently. When you complete <see cref="IDuplexPipe.Output"/>, the other side's <see cref="IDuplexPipe.Input"/> ends after the
/// last byte, and the other side can continue to write. A slow reader slows down the writer of its own stream, but does not affect other streams.
/// </remarks>
[SuppressMessage("Naming", "CA1711", Justification = "Stream is the usual word for it.")]
public interface IGossipStream : IDuplexPipe, IAsyncDisposable
{
    /// <summary>Gets the node at the other end.</summary>
    NodeInstance Peer { get; }

    /// <summary>Gets the type number that the stream was opened with.</summary>
    int Type { get; }

    /// <summary>Gets the headers that the stream was opened with; empty when there are none.</summary>
    IReadOnlyDictionary<string, string> Headers { get; }

    /// <summary>
    /// Returns both directions as one <see cref="Stream"/>. Each write is sent at once. An abort surfaces as an <see cref="IOException"/> that wraps
    /// the <see cref="StreamAbortedException"/>. Disposing the returned stream is equivalent to <see cref="GossipStream.DisposeAsync"/>. To end the writing
    /// direction only, complete <see cref="IDuplexPipe.Output"/>.
    /// </summary>
    /// <returns>The stream.</returns>
    Stream AsStream();

    /// <summary>
    /// Aborts both directions on both sides: pending and later reads and writes fail with <see cref="StreamAbortedException"/>. It has no effect on a
    /// stream that has ended.
    /// </summary>
    /// <param name="reason">The reason. The other side receives the exception's message, truncated to 2048 bytes of UTF-8. Default: none.</param>
    void Abort(Exception? reason = null);
}
