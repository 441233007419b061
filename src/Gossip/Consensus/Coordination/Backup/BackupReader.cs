using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;
using Gossip.Paxos;

namespace Gossip.Coordination;

/// <summary>Reads a backup once, and checks it on the way. It holds one frame at a time.</summary>
/// <param name="source">The backup, from the stream's position to its end.</param>
/// <param name="copy">A stream that receives all bytes that were read, or null.</param>
/// <param name="cancellationToken">Cancels the reading.</param>
internal sealed class BackupReader(Stream source, Stream? copy, CancellationToken cancellationToken) : IDisposable
{
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private byte[] _buffer = new byte[LogFrame.HeaderSize];
    private long _position;
    private long _frames;

    /// <summary>Reads the whole backup. The entries of a block have passed the check of their frame, but not yet that of the whole backup.</summary>
    /// <param name="onBlock">Gets the entries of each block, or null.</param>
    /// <exception cref="StoreBackupException">The backup is damaged, or has a newer format.</exception>
    public async Task<StoreBackup> ReadAsync(Func<ImmutableArray<BackupEntry>, ValueTask>? onBlock = null)
    {
        var header = await ReadHeaderAsync().ConfigureAwait(false);
        var lastKey = "";
        var count = 0;
        var size = 0L;
        while (true)
        {
            var start = _position;
            var checksum = _hash.GetCurrentHash();
            if (!BackupBlock.TryRead((await ReadFrameAsync().ConfigureAwait(false)).Span, out var block))
            {
                throw Damaged($"the frame at byte {start} is malformed");
            }

            if (block.Entries.IsEmpty)
            {
                if (!block.Checksum.Span.SequenceEqual(checksum))
                {
                    throw Damaged("its checksum does not match its content");
                }

                if (await source.ReadAsync(_buffer, cancellationToken).ConfigureAwait(false) > 0)
                {
                    throw Damaged($"other data follows at byte {_position}");
                }

                return new StoreBackup(header.Version, DateTimeOffset.FromUnixTimeMilliseconds(header.UnixMilliseconds), header.Prefix, count, size);
            }

            foreach (var entry in block.Entries)
            {
                if (string.CompareOrdinal(entry.Key, lastKey) <= 0 || !entry.Key.StartsWith(header.Prefix, StringComparison.Ordinal))
                {
                    throw Damaged($"the frame at byte {start} has a key that is out of order, or lacks the prefix");
                }

                lastKey = entry.Key;
                count++;
                size += entry.Size;
            }

            if (onBlock is not null)
            {
                await onBlock(block.Entries).ConfigureAwait(false);
            }
        }
    }

    public void Dispose() => _hash.Dispose();

    private static StoreBackupException Damaged(string reason) =>
        new(StoreBackupFailure.Damaged, $"The backup is damaged: {reason}. Use another copy of it, or an earlier backup.");

    private async Task<BackupHeader> ReadHeaderAsync()
    {
        await FillAsync(0, BackupFormat.Signature.Length).ConfigureAwait(false);
        if (!_buffer.AsSpan().StartsWith(BackupFormat.Signature))
        {
            throw new StoreBackupException(
                StoreBackupFailure.Damaged,
                "The data is not a backup: its file signature is missing. If it is compressed or encrypted, decompress or decrypt it first.");
        }

        var frame = await ReadFrameAsync().ConfigureAwait(false);
        if (!BackupHeader.TryRead(frame.Span, out var header) || header.Format <= 0)
        {
            throw Damaged("its header is malformed");
        }

        if (header.Format > BackupFormat.Number)
        {
            throw new StoreBackupException(
                StoreBackupFailure.Unsupported,
                $"The backup has format {header.Format}, but this version of the library reads only format {BackupFormat.Number}. Use a newer version.");
        }

        return header;
    }

    /// <summary>Returns the payload of the next frame. It is valid until the next read.</summary>
    private async ValueTask<ReadOnlyMemory<byte>> ReadFrameAsync()
    {
        var start = _position;
        await FillAsync(0, LogFrame.HeaderSize).ConfigureAwait(false);
        var length = BinaryPrimitives.ReadInt32LittleEndian(_buffer);
        if (length is < 0 or > BackupFormat.MaxFrameBytes || _position + length > BackupFormat.MaxFileBytes)
        {
            throw Damaged($"the frame at byte {start} has an impossible length");
        }

        Array.Resize(ref _buffer, Math.Max(_buffer.Length, LogFrame.HeaderSize + length));
        await FillAsync(LogFrame.HeaderSize, length).ConfigureAwait(false);
        if (!LogFrame.TryRead(_buffer, out var sequence, out _) || sequence != _frames)
        {
            throw Damaged($"the frame at byte {start} has a wrong checksum or number");
        }

        _frames++;
        return _buffer.AsMemory(LogFrame.HeaderSize, length);
    }

    private async ValueTask FillAsync(int offset, int count)
    {
        var bytes = _buffer.AsMemory(offset, count);
        var read = await source.ReadAtLeastAsync(bytes, count, throwOnEndOfStream: false, cancellationToken).ConfigureAwait(false);
        _position += read;
        if (_position == 0)
        {
            throw new StoreBackupException(
                StoreBackupFailure.Damaged,
                "The input is empty, so there is no backup to read. Check that the export succeeded, and that the stream is not already at its end.");
        }

        if (read < count)
        {
            throw Damaged($"it is truncated after {_position} bytes");
        }

        _hash.AppendData(bytes.Span);
        if (copy is not null)
        {
            await WriteCopyAsync(copy, bytes).ConfigureAwait(false);
        }
    }

    private async ValueTask WriteCopyAsync(Stream destination, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            await destination.WriteAsync(bytes, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException e)
        {
            var variable = OperatingSystem.IsWindows() ? "TMP" : "TMPDIR";
            var message = $"The import cannot keep its temporary copy of the backup. {e.Message.TrimEnd('.')}. "
                + $"Set {variable} to a writable folder with free space, or import from a file.";
            throw new IOException(message, e) { HResult = e.HResult };
        }
    }
}
