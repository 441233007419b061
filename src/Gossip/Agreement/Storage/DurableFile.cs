namespace Gossip.Agreement;

/// <summary>
/// Reads and replaces whole files. A replacement writes and flushes a temporary file, renames it, and then flushes the directory. A crash therefore leaves
/// either the old file or the new one.
/// </summary>
internal static class DurableFile
{
    private const string TemporarySuffix = ".tmp";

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

    /// <summary>Writes the bytes and the name of a file anew, so that nothing depends on an earlier flush that may have failed.</summary>
    /// <returns>False if the file system cannot flush.</returns>
    public static bool Replace(string path, string name, ReadOnlySpan<byte> bytes, Action<DiskStep>? beforeStep)
    {
        var file = Path.Combine(path, name);
        var temporary = file + TemporarySuffix;
        bool canFlush;
        using (var handle = File.OpenHandle(temporary, FileMode.Create, FileAccess.Write))
        {
            RandomAccess.Write(handle, bytes, 0);
            beforeStep?.Invoke(DiskStep.FlushFile);
            canFlush = DiskFlush.FlushFile(handle);
        }

        File.Move(temporary, file, overwrite: true);
        beforeStep?.Invoke(DiskStep.FlushDirectory);
        return DiskFlush.FlushRename(file) && canFlush;
    }

    /// <summary>Creates a directory and its missing parents, so that they survive a power failure.</summary>
    public static void CreateDirectory(string path)
    {
        if (!Directory.Exists(path) && Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(path)) is { } parent)
        {
            CreateDirectory(parent);
            Directory.CreateDirectory(path);
            DiskFlush.FlushDirectory(parent);
        }
    }
}
