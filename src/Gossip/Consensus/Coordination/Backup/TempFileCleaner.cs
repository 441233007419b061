namespace Gossip.Coordination;

/// <summary>Removes the temporary files of exports that crashed. A running export has its file open, which locks it.</summary>
internal static class TempFileCleaner
{
    /// <summary>Names the library, because the folder may have the temporary files of other programs.</summary>
    public const string Suffix = ".gossip.tmp";

    /// <summary>Covers the moment between the creation of a file and its lock.</summary>
    private static readonly TimeSpan AgeForSameName = TimeSpan.FromSeconds(1);

    /// <summary>Other machines may export into the same folder, and a network's file system may not show their locks.</summary>
    private static readonly TimeSpan AgeForOtherNames = TimeSpan.FromHours(1);

    /// <summary>Searches the whole folder, because scheduled backups often have the date in their names.</summary>
    /// <param name="path">The full path of the backup that is about to be written.</param>
    /// <param name="now">The time by the clock of the file system.</param>
    public static void RemoveBeside(string path, DateTime now)
    {
        var folder = new DirectoryInfo(Path.GetDirectoryName(path)!);
        var options = new EnumerationOptions { IgnoreInaccessible = true, AttributesToSkip = FileAttributes.ReparsePoint };
        foreach (var file in folder.GetFiles("*" + Suffix, options))
        {
            var hasSameName = Path.GetFileNameWithoutExtension(file.Name[..^Suffix.Length]) == Path.GetFileName(path);
            var leastAge = hasSameName ? AgeForSameName : AgeForOtherNames;
            if (now - file.LastWriteTimeUtc >= leastAge)
            {
                RemoveUnlessOpen(file);
            }
        }
    }

    private static void RemoveUnlessOpen(FileInfo file)
    {
        try
        {
            File.OpenHandle(file.FullName, FileMode.Open, FileAccess.ReadWrite, FileShare.None).Dispose();
            file.Delete();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Its export still runs, or it belongs to another user. Neither is a reason to fail this export.
        }
    }
}
