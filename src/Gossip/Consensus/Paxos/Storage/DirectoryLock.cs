namespace Gossip.Paxos;

/// <summary>Locks a data directory against other processes. A directory on a file system without working locks is refused.</summary>
internal static class DirectoryLock
{
    public const string Name = "lock";

    public const string SharedVolumeAdvice = "The replicas of a Compose or Swarm service share a volume, so give each node a service and a volume of its own.";

    /// <summary>The error codes for a file that another process has locked: ERROR_SHARING_VIOLATION on Windows, and EAGAIN on Linux and the BSDs.</summary>
    private static readonly int[] LockedErrors = [unchecked((int)0x80070020), 11, 35];

    /// <summary>Locks a directory until the result is disposed.</summary>
    /// <exception cref="TableStoreException">Another process has the lock, or file locks have no effect in the directory.</exception>
    public static FileStream Acquire(string path)
    {
        FileStream lockFile;
        try
        {
            lockFile = Open(path);
        }
        catch (IOException e) when (IsLocked(e))
        {
            throw InUse(path, e);
        }

        try
        {
            Open(path).Dispose(); // tests the lock: if it works, a second open fails even in this process
        }
        catch (IOException e) when (IsLocked(e))
        {
            return lockFile;
        }
        catch
        {
            lockFile.Dispose();
            throw;
        }

        lockFile.Dispose();
        throw new TableStoreException(
            TableStoreFailure.NotLockable,
            $"File locks have no effect in the data directory '{path}', so two nodes could use it at the same time and lose data. "
            + "Use a file system with locks, "
            + "and do not set DOTNET_SYSTEM_IO_DISABLEFILELOCKING or System.IO.DisableFileLocking.");
    }

    /// <summary>Locks a file until the result is disposed. Returns null if another process has the lock.</summary>
    public static FileStream? TryAcquire(string path, string name)
    {
        try
        {
            return Open(path, name);
        }
        catch (IOException e) when (IsLocked(e))
        {
            return null;
        }
    }

    public static TableStoreException InUse(string path, Exception? inner = null) => new(
        TableStoreFailure.InUse,
        $"Another process uses the data directory '{path}'. Give each node a directory of its own, or stop the other process. "
        + SharedVolumeAdvice,
        inner);

    private static FileStream Open(string path, string name = Name) =>
        PrivateFiles.Open(Path.Combine(path, name), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);

    private static bool IsLocked(IOException error) => LockedErrors.Contains(error.HResult);
}
