using Gossip.Wire;

namespace Gossip.Agreement;

/// <summary>Reads the records of a log, up to an incomplete frame that a crash left at the end. Pure (no I/O).</summary>
internal static class LogReader
{
    private const int RecordField = 1;

    /// <summary>Adds the records of a log to a list.</summary>
    /// <param name="log">The bytes of the log.</param>
    /// <param name="sequence">The sequence number of its first frame.</param>
    /// <param name="format">Decodes the records.</param>
    /// <param name="records">Receives the records.</param>
    /// <returns>The length of the intact part, the next sequence number, and a description of any damage that no crash can cause.</returns>
    public static (int Length, long Sequence, string? Damage) Read(ReadOnlySpan<byte> log, long sequence, RecordFormat format, List<AcceptorRecord> records)
    {
        var position = 0;
        while (position < log.Length)
        {
            if (!LogFrame.TryRead(log[position..], out var found, out var payload) || found != sequence)
            {
                var isTorn = !ContainsLaterFrame(log[(position + 1)..], sequence);
                return (position, sequence, isTorn ? null : $"is damaged at byte {position}, but has valid records after it");
            }

            if (!TryReadRecords(payload, format, records))
            {
                return (position, sequence, $"has a record at byte {position} that cannot be read");
            }

            position += LogFrame.HeaderSize + payload.Length;
            sequence++;
        }

        return (position, sequence, null);
    }

    private static bool TryReadRecords(ReadOnlySpan<byte> payload, RecordFormat format, List<AcceptorRecord> records)
    {
        var reader = new WireReader(payload);
        while (reader.Next())
        {
            if (reader.Field == RecordField)
            {
                if (!format.TryRead(reader.Bytes, out var record))
                {
                    return false;
                }

                records.Add(record);
            }
        }

        return !reader.Malformed;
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
            if (LogFrame.PeekSequence(rest[i..]) is var sequence && sequence > after && sequence <= last && LogFrame.TryRead(rest[i..], out _, out _))
            {
                return true;
            }
        }

        return false;
    }
}
