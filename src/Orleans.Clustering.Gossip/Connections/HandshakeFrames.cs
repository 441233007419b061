using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;

namespace Orleans.Clustering.Gossip;

/// <summary>Frames the messages at the start of a connection as Orleans frames its own first one: a length of four bytes, and the message.</summary>
internal static class HandshakeFrames
{
    /// <summary>The largest frame, with Orleans' limit for its first message.</summary>
    public const int MaxSize = LengthSize + 1024;

    private const int LengthSize = sizeof(int);

    /// <summary>Gets the next message, and leaves it in the pipe. Bytes that are no frame count as an empty message.</summary>
    /// <exception cref="EndOfStreamException">The connection has ended.</exception>
    public static async Task<byte[]> PeekAsync(PipeReader input, CancellationToken cancellationToken)
    {
        var length = BinaryPrimitives.ReadUInt32LittleEndian(await PeekBytesAsync(input, LengthSize, cancellationToken).ConfigureAwait(false));
        if (length > MaxSize - LengthSize)
        {
            return [];
        }

        var frame = await PeekBytesAsync(input, LengthSize + (int)length, cancellationToken).ConfigureAwait(false);
        return frame[LengthSize..];
    }

    /// <summary>Whether the next bytes are a handshake record of TLS. As a length they would exceed the limit.</summary>
    public static async Task<bool> IsTlsAsync(PipeReader input, CancellationToken cancellationToken) =>
        await PeekBytesAsync(input, LengthSize, cancellationToken).ConfigureAwait(false) is [22, 3, > 0, _];

    /// <summary>As <see cref="PeekAsync"/>, and takes the message out of the pipe.</summary>
    public static async Task<byte[]> ReadAsync(PipeReader input, CancellationToken cancellationToken)
    {
        var message = await PeekAsync(input, cancellationToken).ConfigureAwait(false);
        var result = await input.ReadAsync(cancellationToken).ConfigureAwait(false);
        input.AdvanceTo(result.Buffer.GetPosition(LengthSize + message.Length));
        return message;
    }

    public static async Task WriteAsync(PipeWriter output, byte[] message, CancellationToken cancellationToken)
    {
        BinaryPrimitives.WriteInt32LittleEndian(output.GetSpan(LengthSize), message.Length);
        output.Advance(LengthSize);
        await output.WriteAsync(message, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Counts the bytes that have arrived, and leaves them in the pipe.</summary>
    public static long CountWaiting(PipeReader input)
    {
        if (!input.TryRead(out var result))
        {
            return 0;
        }

        var count = result.Buffer.Length;
        input.AdvanceTo(result.Buffer.Start);
        return count;
    }

    private static async Task<byte[]> PeekBytesAsync(PipeReader input, int count, CancellationToken cancellationToken)
    {
        var result = await input.ReadAtLeastAsync(count, cancellationToken).ConfigureAwait(false);
        var bytes = result.Buffer.Length < count ? null : result.Buffer.Slice(0, count).ToArray();
        input.AdvanceTo(result.Buffer.Start);
        return bytes ?? throw new EndOfStreamException();
    }
}
