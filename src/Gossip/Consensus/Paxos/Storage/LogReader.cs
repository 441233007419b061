using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>Reads the records of a log, one frame at a time, up to an incomplete write that a crash left at the end.</summary>
/// <param name="format">Decodes the records.</param>
/// <param name="apply">Receives the records in order.</param>
/// <param name="current">Gets the state that those records lead to.</param>
internal sealed class LogReader(RecordFormat format, Action<AcceptorRecord> apply, Func<CheckpointRecord> current)
{
    /// <summary>The smallest unit that a disk writes at once.</summary>
    private const int SectorBytes = 512;

    private byte[] _frame = new byte[LogFrame.HeaderSize];
    private LargeRecord? _large;

    /// <param name="log">The log, at its start.</param>
    /// <param name="length">The number of bytes to read.</param>
    /// <param name="sequence">The sequence number of its first frame.</param>
    public LogEnd Read(Stream log, long length, long sequence)
    {
        var end = new LogEnd(0, sequence, 0, sequence);
        _large = null;
        for (var position = 0L; position < length;)
        {
            if (!LogFrame.TryRead(ReadFrame(log, length - position), out var found, out var payload) || found != sequence)
            {
                return ExamineRest(log, position, length, sequence, end);
            }

            if (!TryReadRecords(payload))
            {
                return end with { Damage = $"has a record at byte {position} that cannot be read" };
            }

            position += LogFrame.HeaderSize + payload.Length;
            sequence++;
            if (_large is null)
            {
                end = new LogEnd(position, sequence, end.Bytes, end.Sequence);
            }
            else
            {
                end = end with { CutBytes = position - end.Bytes }; // a large record counts only once its last frame is read
            }
        }

        return end;
    }

    /// <summary>Describes the bytes from a frame that cannot be read to the end of the log.</summary>
    private static LogEnd ExamineRest(Stream log, long position, long length, long sequence, LogEnd end)
    {
        Span<byte> rest = new byte[Math.Min(length - position, Array.MaxLength)];
        log.Position = position;
        log.ReadExactly(rest);
        if (ContainsLaterFrame(rest[1..], sequence))
        {
            return end with { Damage = $"is damaged at byte {position}, but has valid records after it" };
        }

        // A disk writes a sector atomically. So the expected sequence number proves the length beside it, if the header lies in one sector.
        var used = rest.LastIndexOfAnyExcept((byte)0) + 1;
        var hasExpectedSequence = used >= LogFrame.HeaderSize && LogFrame.PeekSequence(rest) == sequence && sequence > 0;
        var isHeaderInOneSector = (position % SectorBytes) + LogFrame.HeaderSize <= SectorBytes;
        var exceedsOneFrame = hasExpectedSequence && isHeaderInOneSector && used > LogFrame.PeekSize(rest);
        return end with { CutBytes = end.CutBytes + used, ExceedsOneFrame = exceedsOneFrame };
    }

    /// <summary>
    /// Whether a valid later frame follows a damaged one. If so, the damaged frame was once durable, so a crash cannot have caused the damage.
    /// </summary>
    private static bool ContainsLaterFrame(ReadOnlySpan<byte> rest, long after)
    {
        // A large value has many offsets at which the bytes look like a frame's length, and computing a checksum at each would take minutes. Hardly any of
        // these offsets also has a plausible sequence number, so check the sequence number first.
        var last = after + (rest.Length / LogFrame.HeaderSize) + 1;
        for (var i = 0; i + LogFrame.HeaderSize <= rest.Length; i++)
        {
            var sequence = LogFrame.PeekSequence(rest[i..]);
            var isPlausible = sequence > after && sequence <= last;
            if (isPlausible && LogFrame.TryRead(rest[i..], out _, out _))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Reads as many bytes as the next frame's header names. Returns none if the log does not have that many.</summary>
    private ReadOnlySpan<byte> ReadFrame(Stream log, long left)
    {
        if (left < LogFrame.HeaderSize)
        {
            return [];
        }

        log.ReadExactly(_frame.AsSpan(0, LogFrame.HeaderSize));
        var size = LogFrame.PeekSize(_frame);
        if (size > Math.Min(left, Array.MaxLength))
        {
            return [];
        }

        if (size > _frame.Length)
        {
            Array.Resize(ref _frame, (int)Math.Min(Math.Min(left, Array.MaxLength), size * 2)); // twice, because later frames can be a little longer
        }

        log.ReadExactly(_frame.AsSpan(LogFrame.HeaderSize, (int)size - LogFrame.HeaderSize));
        return _frame.AsSpan(0, (int)size);
    }

    private bool TryReadRecords(ReadOnlySpan<byte> payload)
    {
        var reader = new WireReader(payload);
        var isOutlineAllowed = _large is null; // a large record has its frames to itself, so that an incomplete one can be cut off
        while (reader.Next())
        {
            var isValid = _large is null ? TryReadRecord(reader, isOutlineAllowed) : TryContinueLargeRecord(reader, _large);
            if (!isValid)
            {
                return false;
            }

            isOutlineAllowed = false;
        }

        return !reader.Malformed;
    }

    private bool TryReadRecord(in WireReader reader, bool isOutlineAllowed)
    {
        switch (reader.Field)
        {
            case RecordFormat.RecordField when format.TryRead(reader.Bytes, out var record):
                apply(record);
                return true;
            case LargeRecord.OutlineField when isOutlineAllowed && format.TryRead(reader.Bytes, out var first) && first is CheckpointRecord outline:
                _large = new LargeRecord(outline, current(), format.Empty);
                return true;
            default:
                return reader.Field > LargeRecord.EndField; // fields of newer library versions are skipped
        }
    }

    private bool TryContinueLargeRecord(in WireReader reader, LargeRecord large)
    {
        if (!large.TryAdd(reader))
        {
            return false;
        }

        if (large.Complete is { } complete)
        {
            _large = null;
            apply(complete);
        }

        return true;
    }
}

/// <summary>Where the complete writes of a log end.</summary>
/// <param name="Bytes">The length of the intact part.</param>
/// <param name="Sequence">The sequence number of the next frame.</param>
/// <param name="LastStart">The position of the last complete write, which is the only one that may not have been flushed.</param>
/// <param name="LastSequence">The sequence number of its first frame.</param>
/// <param name="Damage">A description of damage that no crash can cause, or null.</param>
internal readonly record struct LogEnd(long Bytes, long Sequence, long LastStart, long LastSequence, string? Damage = null)
{
    /// <summary>The number of bytes after the intact part, without the zeros at the end.</summary>
    public long CutBytes { get; init; }

    /// <summary>Whether bytes follow the end of the frame that cannot be read. A torn write leaves none there.</summary>
    public bool ExceedsOneFrame { get; init; }
}
