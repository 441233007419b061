namespace Gossip.Paxos;

/// <summary>
/// Reads and replaces whole files. A replacement writes and flushes a temporary file, renames it, and then flushes the directory. A crash therefore leaves
/// either the old file or the new one.
/// </summary>
internal static class DurableFile
{
    public const string TemporarySuffix = ".tmp";

    /// <summary>Reads a file, or returns null when there is none. Other errors are thrown, because they may be temporary.</summary>
    public static byte[]? ReadIfExists(string file)
    {
        try
        {
            return File.ReadAllBytes(file);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    /// <summary>Creates or replaces a small file that survives a power failure.</summary>
    /// <exception cref="TableStoreException">The directory cannot be written.</exception>
    public static void Write(string path, string name, ReadOnlySpan<byte> content = default)
    {
        try
        {
            Replace(path, name, content, beforeStep: null);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw StorageErrors.Unwritable(path, e);
        }
    }

    /// <summary>Writes the bytes and the name of a file again, so that nothing depends on an earlier flush that may have failed.</summary>
    /// <returns>False if the file system cannot flush.</returns>
    public static bool Replace(string path, string name, ReadOnlySpan<byte> bytes, Action<DiskStep>? beforeStep)
    {
        var file = Path.Combine(path, name);
        var temporary = file + TemporarySuffix;
        bool canFlush;
        using (var stream = PrivateFiles.Open(temporary, FileMode.Create, FileAccess.Write, FileShare.Read))
        {
            RandomAccess.Write(stream.SafeFileHandle, bytes, 0);
            beforeStep?.Invoke(DiskStep.FlushFile);
            canFlush = DiskFlush.FlushFile(stream.SafeFileHandle);
        }

        File.Move(temporary, file, overwrite: true);
        beforeStep?.Invoke(DiskStep.FlushDirectory);
        return DiskFlush.FlushRename(file) && canFlush;
    }

    /// <summary>Creates a private directory and its missing parents, so that they survive a power failure. Others may use the parents too.</summary>
    public static void CreateDirectory(string path) => CreateDirectory(path, isPrivate: true);

    private static void CreateDirectory(string path, bool isPrivate)
    {
        if (Directory.Exists(path) || Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(path)) is not { } parent)
        {
            return;
        }

        CreateDirectory(parent, isPrivate: false);
        if (isPrivate)
        {
            PrivateFiles.CreateDirectory(path, parent);
        }
        else
        {
            Directory.CreateDirectory(path);
        }

        DiskFlush.FlushDirectory(parent);
    }
}
