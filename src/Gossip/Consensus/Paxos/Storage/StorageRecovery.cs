namespace Gossip.Paxos;

/// <summary>
/// Reads a replica when the node starts, and repairs what a crash can leave behind. It removes an incomplete write at the end of the log, and unused
/// files. Any other inconsistency counts as damage. A damaged replica must not vote: an acceptor that has forgotten a promise could help to undo a decision.
/// </summary>
/// <remarks>
/// Readable data may not be on the disk. A failed flush leaves bytes and names in the page cache, marked as written (Rebello et al. 2020), and they would
/// vanish at the next power failure. So data is written again, unless a later write proves that it was flushed.
/// </remarks>
/// <param name="directory">The files.</param>
/// <param name="format">Decodes the records.</param>
/// <param name="shortLogBytes">The size up to which a log is copied whole, so that many starts do not leave many files.</param>
internal sealed class StorageRecovery(StorageDirectory directory, RecordFormat format, long shortLogBytes)
{
    /// <summary>Describes the incomplete write that was cut off, or is null.</summary>
    public string? TornWrite { get; private set; }

    /// <summary>The damage for which the replica was replaced, or null.</summary>
    public StorageDamage? Damage { get; private set; }

    /// <param name="policy">What to do with a damaged replica.</param>
    /// <param name="newId">The identity of a replica that replaces it.</param>
    /// <returns>The contents. After <see cref="Damage"/>, the caller must write the acceptor's state as a checkpoint.</returns>
    public StorageContents Run(DamagePolicy policy, Guid newId)
    {
        var acceptor = new Acceptor(new AcceptorId(directory.Identity.Node, directory.Identity.ReplicaId));
        try
        {
            var contents = Read(acceptor);
            return directory.IdentityError is { } error ? throw error : contents;
        }
        catch (TableStoreException e) when (e.Damage is { } damage && MayReplace(policy, acceptor))
        {
            return ReplaceDamaged(acceptor, damage, newId);
        }
    }

    private static bool MayReplace(DamagePolicy policy, Acceptor intact) => policy switch
    {
        DamagePolicy.Replace => true,
        DamagePolicy.ReplaceIfRegisterIsKnown => intact.KnowsRegister,
        _ => false,
    };

    private StorageContents ReplaceDamaged(Acceptor intact, StorageDamage damage, Guid newId)
    {
        var folder = directory.SetAside(newId);
        Damage = damage with { Folder = folder, IsOnlyLastWrite = damage.IsOnlyLastWrite && intact.KnowsRegister };
        var log = new StoredFile(directory.GetUnusedNumber(), FlushWatermark.Read(directory) ?? 0, 0);
        directory.WriteLog(log.Number, []);
        var replacement = Acceptor.Restore(intact.Self with { ReplicaId = newId }, [StorageDamage.Salvage(intact)]);
        return new StorageContents(replacement, Files: null, CheckpointBytes: 0, log, log.Sequence);
    }

    private StorageContents Read(Acceptor acceptor)
    {
        var checkpoint = directory.ReadCheckpoint();
        if (checkpoint is null)
        {
            // The open count is incremented only after the first checkpoint is written. If it is 0, the replica is new, or a crash interrupted its creation.
            return directory.Identity.OpenCount == 0 ? Create() : throw directory.Damaged("checkpoint", "is missing");
        }

        if (LogFrame.TryRead(checkpoint, out var number, out var inner) && LogFrame.TryRead(inner, out var sequence, out var payload))
        {
            var log = new StoredFile(number, sequence, 0);
            if (FileList.TryRead(payload, out var files))
            {
                return RecoverLarge(acceptor, files, log);
            }

            if (format.TryRead(payload, out var record) && record is CheckpointRecord)
            {
                acceptor.Apply(record);
                return RecoverSmall(acceptor, payload, log);
            }
        }

        throw directory.Damaged("checkpoint", "cannot be read");
    }

    /// <summary>Creates an empty replica. This loses nothing, because no record is written before the first checkpoint.</summary>
    private StorageContents Create()
    {
        directory.WriteLog(0, []);
        directory.WriteCheckpoint(0, 0, RecordFormat.Encode(CheckpointRecord.Empty));
        return new StorageContents(null, null, 0, new StoredFile(0, 0, 0), 0);
    }

    /// <summary>Reads a directory of version 1, and writes both of its files again.</summary>
    private StorageContents RecoverSmall(Acceptor acceptor, ReadOnlySpan<byte> record, StoredFile log)
    {
        LogEnd end;
        byte[] intact;
        using (var file = Open(StorageDirectory.LogFile(log.Number)))
        {
            end = ReplayCurrent(acceptor, file, log.Sequence);
            intact = new byte[end.Bytes];
            file.Position = 0;
            file.ReadExactly(intact);
        }

        directory.WriteLog(log.Number, intact);
        directory.WriteCheckpoint(log.Number, log.Sequence, record);
        directory.SetVersion(ReplicaIdentity.SmallVersion); // a crash may have interrupted the change to version 2
        directory.DeleteFiles((isLog, number) => !isLog || number != log.Number);
        return new StorageContents(acceptor, null, record.Length, log with { Bytes = end.Bytes }, end.Sequence);
    }

    /// <summary>Reads a directory of version 2. Only the list and the last write may not have been flushed, so that write moves to a new log.</summary>
    private StorageContents RecoverLarge(Acceptor acceptor, FileList files, StoredFile log)
    {
        ReplayListed(acceptor, StorageDirectory.CheckpointFile(files.Checkpoint.Number), files.Checkpoint);
        var sequence = files.Checkpoint.Sequence;
        foreach (var listed in files.Logs)
        {
            CheckContinues(listed, sequence);
            sequence = ReplayListed(acceptor, StorageDirectory.LogFile(listed.Number), listed);
        }

        CheckContinues(log, sequence);
        LogEnd end;
        using (var file = Open(StorageDirectory.LogFile(log.Number)))
        {
            end = ReplayCurrent(acceptor, file, log.Sequence);
            if (end.LastStart < shortLogBytes)
            {
                file.Position = 0;
                log = new StoredFile(log.Number + 1, log.Sequence, end.Bytes);
            }
            else
            {
                files = files.With(log with { Bytes = end.LastStart });
                file.Position = end.LastStart;
                log = new StoredFile(log.Number + 1, end.LastSequence, end.Bytes - end.LastStart);
            }

            Copy(file, log);
        }

        directory.WriteCheckpoint(log.Number, log.Sequence, files.Encode());
        directory.DeleteFiles((isLog, number) => isLog
            ? number != log.Number && !files.Logs.Any(listed => listed.Number == number)
            : number != files.Checkpoint.Number);
        return new StorageContents(acceptor, files, files.Checkpoint.Bytes, log, end.Sequence);
    }

    private void CheckContinues(StoredFile log, long sequence)
    {
        if (log.Sequence != sequence)
        {
            throw directory.Damaged(StorageDirectory.LogFile(log.Number), "does not continue the file before it");
        }
    }

    /// <summary>Replays a file whose length is known, so that no frame of it may be damaged. Returns the next sequence number.</summary>
    private long ReplayListed(Acceptor acceptor, string name, StoredFile listed)
    {
        using var file = Open(name);
        var end = Replay(acceptor, file, Math.Min(file.Length, listed.Bytes), listed.Sequence);
        return end.Bytes == listed.Bytes ? end.Sequence : throw directory.Damaged(name, $"is damaged or truncated after byte {end.Bytes}");
    }

    /// <summary>Replays the last log. It may end in a torn write, but must have every frame that was flushed.</summary>
    private LogEnd ReplayCurrent(Acceptor acceptor, FileStream file, long sequence)
    {
        var end = Replay(acceptor, file, file.Length, sequence);
        var flushed = FlushWatermark.Read(directory);
        var name = Path.GetFileName(file.Name);
        if (flushed > end.Sequence || end.ExceedsOneFrame)
        {
            var isOnlyLastWrite = flushed == end.Sequence + 1 && !end.ExceedsOneFrame;
            throw directory.Damaged(name, $"has lost acknowledged writes after byte {end.Bytes}", isOnlyLastWrite);
        }

        TornWrite = end.CutBytes > 0 ? $"{end.CutBytes} bytes after byte {end.Bytes} of {file.Name}" : null;
        return end;
    }

    private LogEnd Replay(Acceptor acceptor, FileStream file, long length, long sequence)
    {
        try
        {
            var end = new LogReader(format, acceptor.Apply, acceptor.CreateCheckpoint).Read(file, length, sequence);
            return end.Damage is null ? end : throw directory.Damaged(Path.GetFileName(file.Name), end.Damage);
        }
        catch (InvalidDataException)
        {
            throw directory.Damaged(Path.GetFileName(file.Name), "has a record that is inconsistent with the earlier records");
        }
    }

    private FileStream Open(string name) => directory.OpenRead(name) ?? throw directory.Damaged(name, "is missing");

    private void Copy(FileStream source, StoredFile log)
    {
        var buffer = new byte[Math.Min(log.Bytes, format.FrameBytes)];
        using var target = directory.CreateFile(StorageDirectory.LogFile(log.Number));
        var position = 0L;
        do
        {
            var step = buffer.AsSpan(0, (int)Math.Min(buffer.Length, log.Bytes - position));
            source.ReadExactly(step);
            RandomAccess.Write(target, step, position);
            directory.Flush(target);
            position += step.Length;
        }
        while (position < log.Bytes);
        directory.FlushNames();
    }
}

/// <summary>The state that was recovered from a data directory.</summary>
/// <param name="Acceptor">The acceptor that the records lead to. Null if the replica was just created.</param>
/// <param name="Files">The files before the current log. Null in a directory of version 1.</param>
/// <param name="CheckpointBytes">The size of the checkpoint.</param>
/// <param name="Log">The current log.</param>
/// <param name="Sequence">The sequence number for the next frame in the log.</param>
internal sealed record StorageContents(Acceptor? Acceptor, FileList? Files, long CheckpointBytes, StoredFile Log, long Sequence);
