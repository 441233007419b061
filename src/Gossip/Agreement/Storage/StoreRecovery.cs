using Gossip.Wire;

namespace Gossip.Agreement;

/// <summary>
/// Reads an acceptor's store when the node starts, and repairs what a crash can leave behind. It removes an incomplete frame at the end of the log, and ignores
/// unused files. Any other inconsistency counts as damage. A damaged store is refused, because an acceptor that has forgotten a promise could help to undo a
/// decision.
/// </summary>
internal sealed class StoreRecovery(StoreDirectory directory, RecordFormat format)
{
    private const int RecordField = 1;

    private readonly List<AcceptorRecord> _records = [];

    public StoreContents Run()
    {
        var checkpoint = directory.ReadCheckpoint();
        if (checkpoint is null)
        {
            // The open count is incremented only after the first checkpoint is written. If it is 0, the store is new, or a crash interrupted its creation.
            return directory.Identity.OpenCount == 0 ? Create() : throw directory.Damaged("checkpoint", "is missing");
        }

        if (!LogFrame.TryRead(checkpoint, out var number, out var inner) || !LogFrame.TryRead(inner, out var sequence, out var record)
            || !format.TryRead(record, out var first))
        {
            throw directory.Damaged("checkpoint", "cannot be read");
        }

        _records.Add(first);
        var log = directory.ReadLog(number) ?? throw directory.Damaged($"log-{number}", "is missing");
        var (length, next) = Replay(log, number, sequence);
        return new StoreContents(_records, number, length, next);
    }

    /// <summary>Creates an empty store. This loses nothing, because no record is written before the first checkpoint.</summary>
    private StoreContents Create()
    {
        directory.CreateLog(0).Dispose();
        directory.WriteCheckpoint(0, 0, RecordFormat.Encode(new CheckpointRecord(default, default, default, default, null)));
        return new StoreContents([], 0, 0, 0);
    }

    private (long Length, long Sequence) Replay(ReadOnlySpan<byte> log, long number, long sequence)
    {
        var position = 0;
        while (position < log.Length)
        {
            if (!LogFrame.TryRead(log[position..], out var found, out var payload) || found != sequence)
            {
                if (ContainsLaterFrame(log[(position + 1)..], sequence))
                {
                    throw directory.Damaged($"log-{number}", $"is damaged at byte {position}, but has valid records after it");
                }

                break;
            }

            ReadRecords(payload, number, position);
            position += LogFrame.HeaderSize + payload.Length;
            sequence++;
        }

        // Rewrite the log even if it is intact, because it may not be on disk. A failed flush leaves the bytes in the page cache, marked as written (Rebello et
        // al. 2020). Such bytes can be read, but would vanish at the next power failure.
        directory.RewriteLog(number, log[..position]);
        return (position, sequence);
    }

    private void ReadRecords(ReadOnlySpan<byte> payload, long number, int position)
    {
        var reader = new WireReader(payload);
        while (reader.Next())
        {
            if (reader.Field == RecordField)
            {
                _records.Add(format.TryRead(reader.Bytes, out var record) ? record : throw Unreadable(number, position));
            }
        }

        if (reader.Malformed)
        {
            throw Unreadable(number, position);
        }
    }

    private TableStoreException Unreadable(long number, int position) =>
        directory.Damaged($"log-{number}", $"has a record at byte {position} that cannot be read");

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
