namespace Gossip.Agreement;

/// <summary>
/// Reads an acceptor's store when the node starts, and repairs what a crash can leave behind. It removes an incomplete frame at the end of the log, and ignores
/// unused files. Any other inconsistency counts as damage. A damaged store is refused, because an acceptor that has forgotten a promise could help to undo a
/// decision.
/// </summary>
internal sealed class StoreRecovery(StoreDirectory directory, RecordFormat format)
{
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

        List<AcceptorRecord> records = [first];
        var log = directory.ReadLog(number) ?? throw directory.Damaged($"log-{number}", "is missing");
        var (length, next, damage) = LogReader.Read(log, sequence, format, records);
        if (damage is not null)
        {
            throw directory.Damaged($"log-{number}", damage);
        }

        // Rewrite both files even if they are intact, because they may not be on disk. A failed flush leaves bytes and names in the page cache, marked as
        // written (Rebello et al. 2020). They can be read, but would vanish at the next power failure.
        directory.WriteLog(number, log.AsSpan(0, length));
        directory.WriteCheckpoint(number, sequence, record);
        return new StoreContents(records, number, length, next);
    }

    /// <summary>Creates an empty store. This loses nothing, because no record is written before the first checkpoint.</summary>
    private StoreContents Create()
    {
        directory.WriteLog(0, []);
        directory.WriteCheckpoint(0, 0, RecordFormat.Encode(new CheckpointRecord(default, default, default, default, null)));
        return new StoreContents([], 0, 0, 0);
    }
}
