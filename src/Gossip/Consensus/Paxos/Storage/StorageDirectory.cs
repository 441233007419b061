using System.Globalization;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Paxos;

/// <summary>The locked directory of an acceptor's replica, with its identity file, its checkpoints and its logs.</summary>
internal sealed class StorageDirectory : IDisposable
{
    public const string CheckpointName = "checkpoint";

    private const string CheckpointPrefix = "checkpoint-";
    private const string LogPrefix = "log-";
    private const int ReadBufferBytes = 64 * 1024;

    private readonly string _path;
    private readonly FileStream _lock;

    private StorageDirectory(string path, FileStream lockFile, ReplicaIdentity identity)
    {
        _path = path;
        _lock = lockFile;
        Identity = identity;
    }

    public ReplicaIdentity Identity { get; private set; }

    /// <summary>Why the identity file could not be read, if a new identity stands in for it.</summary>
    public TableStoreException? IdentityError { get; private init; }

    /// <summary>Whether an operator has chosen this copy. See <see cref="OutdatedMark"/>.</summary>
    public bool IsOverridden { get; private init; }

    /// <summary>Whether the file system can flush both files and directories.</summary>
    public bool CanFlush { get; private set; } = true;

    /// <summary>Called before each flush and each deletion. Tests crash or fail there.</summary>
    public Action<DiskStep>? BeforeStep { get; set; }

    public static string LogFile(long number) => string.Create(CultureInfo.InvariantCulture, $"{LogPrefix}{number}");

    public static string CheckpointFile(long number) => string.Create(CultureInfo.InvariantCulture, $"{CheckpointPrefix}{number}");

    /// <summary>Opens or creates a directory, and locks it against other processes.</summary>
    /// <param name="path">The directory.</param>
    /// <param name="node">The node that owns the directory.</param>
    /// <param name="newId">The identity for a new replica.</param>
    /// <param name="openToken">A random value that identifies this opening of the replica. See <see cref="ReplicaIdentity.OpenToken"/>.</param>
    /// <param name="label">The configured names of the node and its cluster.</param>
    /// <param name="policy">What to do if the identity file is damaged.</param>
    public static StorageDirectory Open(string path, NodeId node, Guid newId, Guid openToken, ReplicaLabel? label = null, DamagePolicy policy = default)
    {
        path = Path.GetFullPath(path);
        FileStream? lockFile = null;
        try
        {
            DurableFile.CreateDirectory(path);
            lockFile = DirectoryLock.Acquire(path);
            StorageDirectory opened;
            try
            {
                var stored = IdentityFile.ReadOrCreate(path, node, newId, out var isOverridden);
                opened = new StorageDirectory(path, lockFile, stored) { IsOverridden = isOverridden };
            }
            catch (TableStoreException e) when (e.Damage is not null && policy == DamagePolicy.Replace)
            {
                var standIn = new ReplicaIdentity(ReplicaIdentity.LargeVersion, openToken, node, OpenCount: 1) { ReplacesDamaged = true };
                opened = new StorageDirectory(path, lockFile, standIn) { IdentityError = e };
            }

            // Claim the directory before reading its records, so that any other process that still has it open fails its next write.
            var identity = opened.Identity;
            opened.WriteIdentity(identity with { OpenToken = openToken, Label = label?.MergeWith(identity.Label) ?? identity.Label });
            return opened;
        }
        catch (Exception e)
        {
            lockFile?.Dispose();
            if (e is not (IOException or UnauthorizedAccessException))
            {
                throw;
            }

            throw StorageErrors.Unwritable(path, e);
        }
    }

    /// <summary>Reads a directory's identity file without locking the directory. Returns null if the directory has no replica yet.</summary>
    public static ReplicaIdentity? PeekIdentity(string path)
    {
        path = Path.GetFullPath(path);
        try
        {
            return IdentityFile.Read(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw StorageErrors.Unwritable(path, e);
        }
    }

    /// <summary>Creates a directory if necessary, and locks a file in it until the result is disposed. Returns null if another process has the lock.</summary>
    public static FileStream? TryLock(string path, string name)
    {
        try
        {
            DurableFile.CreateDirectory(path);
            return DirectoryLock.TryAcquire(path, name);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw StorageErrors.Unwritable(path, e);
        }
    }

    public TableStoreException Unwritable(Exception inner) => StorageErrors.Unwritable(_path, inner);

    public TableStoreException Damaged(string file, string problem, bool isOnlyLastWrite = false) =>
        StorageErrors.Damaged(_path, file, problem, isOnlyLastWrite);

    /// <summary>Copies the files of a damaged replica into a new folder, and returns its path. The directory gets the identity of a new replica.</summary>
    /// <remarks>The files stay until the next checkpoint replaces them, so a start after a crash in between finds the same damage.</remarks>
    public string SetAside(Guid newId)
    {
        var folder = Path.Combine(_path, $"damaged-{Identity.ReplicaId:N}");
        DurableFile.CreateDirectory(folder);
        string[] patterns = [IdentityFile.Name, CheckpointName + "*", LogPrefix + "*", FlushWatermark.FileName];
        foreach (var file in patterns.SelectMany(pattern => Directory.GetFiles(_path, pattern)))
        {
            var copy = Path.Combine(folder, Path.GetFileName(file));
            File.Copy(file, copy, overwrite: true);
            using var handle = File.OpenHandle(copy, FileMode.Open, FileAccess.Write);
            Flush(handle);
        }

        DiskFlush.FlushDirectory(folder);
        WriteIdentity(Identity with { ReplicaId = newId, ReplacesDamaged = true });
        return folder;
    }

    /// <summary>Gets a number above those of all logs and numbered checkpoints.</summary>
    public long GetUnusedNumber() => ListNumbered().Select(static file => file.Number).DefaultIfEmpty().Max() + 1;

    /// <summary>Allows an automatic recovery without the damaged replica. See <see cref="PaxosSetup.ReplacesDamagedStorage"/>.</summary>
    public void GiveUpDamaged() => WriteIdentity(Identity with { ReplacesDamaged = false });

    /// <summary>Stores the number of times that the replica has been opened. Call it after the contents have been recovered or created.</summary>
    public void SetOpenCount(long count) => WriteIdentity(Identity with { OpenCount = count });

    /// <summary>
    /// Checks that no other process has opened the directory since this one did. File locks are not enough, because they may not work across all machines
    /// that share the directory.
    /// </summary>
    /// <exception cref="TableStoreException">
    /// The directory was deleted, or another process has opened it. This process must stop using the directory.
    /// </exception>
    public void CheckOwner()
    {
        if (DurableFile.ReadIfExists(Path.Combine(_path, IdentityFile.Name)) is not { } bytes)
        {
            throw Damaged(IdentityFile.Name, "was removed after the node opened it");
        }

        // Version and IsOutdated may differ: this process may have replaced the file to change them, and then failed to flush the directory.
        if (!LogFrame.TryRead(bytes, out _, out var payload) || !ReplicaIdentity.TryRead(payload, out var found)
            || found with { Version = Identity.Version, IsOutdated = Identity.IsOutdated } != Identity)
        {
            throw DirectoryLock.InUse(_path);
        }
    }

    /// <summary>Marks the replica so that only an operator can open it again. Call it when another copy of the replica has been in use.</summary>
    public void MarkOutdated() => WriteIdentity(Identity with { IsOutdated = true });

    public void SetVersion(int version)
    {
        if (Identity.Version != version)
        {
            WriteIdentity(Identity with { Version = version });
        }
    }

    public void RaiseVersion(int version) => SetVersion(Math.Max(version, Identity.Version));

    /// <summary>Reads a file, or returns null when there is none.</summary>
    public byte[]? Read(string name) => DurableFile.ReadIfExists(Path.Combine(_path, name));

    public byte[]? ReadCheckpoint() => Read(CheckpointName);

    /// <summary>Writes a checkpoint record, or a <see cref="FileList"/>, that replaces all earlier records. It names the log of the later ones.</summary>
    public void WriteCheckpoint(long log, long sequence, ReadOnlySpan<byte> record) =>
        Replace(CheckpointName, LogFrame.Encode(log, LogFrame.Encode(sequence, record)));

    public bool Exists(string name) => File.Exists(Path.Combine(_path, name));

    /// <summary>Opens a file for reading, or returns null when there is none.</summary>
    public FileStream? OpenRead(string name)
    {
        try
        {
            return new FileStream(Path.Combine(_path, name), FileMode.Open, FileAccess.Read, FileShare.Read, ReadBufferBytes, FileOptions.SequentialScan);
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }

    public SafeFileHandle OpenLog(long number) => File.OpenHandle(Path.Combine(_path, LogFile(number)), FileMode.Open, FileAccess.ReadWrite, FileShare.Read);

    public SafeFileHandle OpenOrCreate(string name) => PrivateFiles.OpenHandle(Path.Combine(_path, name), FileMode.OpenOrCreate);

    /// <summary>Creates a file that no checkpoint names yet. A leftover is deleted first, so that neither its name nor its bytes are used again.</summary>
    public SafeFileHandle CreateFile(string name)
    {
        File.Delete(Path.Combine(_path, name));
        return PrivateFiles.OpenHandle(Path.Combine(_path, name), FileMode.CreateNew);
    }

    /// <summary>Flushes an open file.</summary>
    public void Flush(SafeFileHandle file)
    {
        BeforeStep?.Invoke(DiskStep.FlushFile);
        CanFlush &= DiskFlush.FlushFile(file);
    }

    /// <summary>Makes the names of created files durable.</summary>
    public void FlushNames()
    {
        BeforeStep?.Invoke(DiskStep.FlushDirectory);
        CanFlush &= DiskFlush.FlushDirectory(_path);
    }

    /// <summary>Creates or replaces a log.</summary>
    public void WriteLog(long number, ReadOnlySpan<byte> bytes) => Replace(LogFile(number), bytes);

    /// <summary>Deletes logs and numbered checkpoints. A file that cannot be deleted is harmless.</summary>
    /// <param name="isUnused">Chooses the files, by whether one is a log, and by its number.</param>
    public void DeleteFiles(Func<bool, long, bool> isUnused)
    {
        foreach (var file in ListNumbered().Where(file => isUnused(file.IsLog, file.Number)))
        {
            try
            {
                BeforeStep?.Invoke(DiskStep.Delete);
                File.Delete(file.Path);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // Another process, such as a virus scanner on Windows, has the file open. The next checkpoint tries again.
            }
        }
    }

    public void Dispose() => _lock.Dispose();

    private IEnumerable<(string Path, bool IsLog, long Number)> ListNumbered()
    {
        foreach (var prefix in (string[])[LogPrefix, CheckpointPrefix])
        {
            foreach (var file in Directory.GetFiles(_path, prefix + "*"))
            {
                if (long.TryParse(Path.GetFileName(file)[prefix.Length..], NumberStyles.None, CultureInfo.InvariantCulture, out var number))
                {
                    yield return (file, prefix == LogPrefix, number);
                }
            }
        }
    }

    private void WriteIdentity(ReplicaIdentity identity)
    {
        Replace(IdentityFile.Name, LogFrame.Encode(0, identity.Encode()));
        Identity = identity;
    }

    private void Replace(string name, ReadOnlySpan<byte> bytes) => CanFlush &= DurableFile.Replace(_path, name, bytes, BeforeStep);
}

/// <summary>The steps between which a crash leaves different files.</summary>
internal enum DiskStep
{
    FlushFile,
    FlushDirectory,
    Delete,
}
