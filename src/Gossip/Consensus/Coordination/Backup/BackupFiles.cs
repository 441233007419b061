using System.Security.Cryptography;
using Gossip.Paxos;

namespace Gossip.Coordination;

/// <summary>Creates the files that hold backups. Only their owner can read them, because a backup has all values of the store in the clear.</summary>
internal static class BackupFiles
{
    private const int RandomNameLength = 16;

    /// <summary>Writes a file under another name, flushes it, and then renames it. A failure or a crash leaves an earlier file of that name whole.</summary>
    public static async Task<T> ReplaceAsync<T>(string path, Func<Stream, Task<T>> write)
    {
        path = Path.GetFullPath(path);
        if (Path.GetDirectoryName(path) is not { } directory || directory == "/dev" || Directory.Exists(path))
        {
            throw new ArgumentException($"'{path}' is a directory or a device, which a backup must not replace. Name a file.", nameof(path));
        }

        var temporary = GetTemporaryName(path);
        var file = Directory.Exists(directory)
            ? Create(temporary)
            : throw new DirectoryNotFoundException($"The directory '{directory}' does not exist. Create it, or choose another place for the backup.");
        try
        {
            T result;
            await using (file.ConfigureAwait(false))
            {
                TempFileCleaner.RemoveBeside(path, now: File.GetLastWriteTimeUtc(file.SafeFileHandle));
                result = await write(file).ConfigureAwait(false);
                DiskFlush.FlushFile(file.SafeFileHandle);
                File.Move(temporary, path, overwrite: true); // before closing it, or another export could remove it as abandoned
            }

            DiskFlush.FlushRename(path);
            return result;
        }
        catch
        {
            File.Delete(temporary);
            throw;
        }
    }

    /// <summary>Creates a temporary file. It is deleted while it is open, so that not even a crash leaves it behind.</summary>
    /// <returns>The file, or null if the temporary folder is missing or not writable, as in a container with a read-only root.</returns>
    public static FileStream? TryCreateTemporary()
    {
        FileStream file;
        try
        {
            file = Create(GetTemporaryName(Path.Combine(Path.GetTempPath(), "gossip-import")));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }

        File.Delete(file.Name);
        return file;
    }

    private static string GetTemporaryName(string path) =>
        $"{path}.{RandomNumberGenerator.GetHexString(RandomNameLength, lowercase: true)}{TempFileCleaner.Suffix}";

    /// <summary>The file has no buffer, because frames are large, and so that a flush of its handle covers all writes.</summary>
    private static FileStream Create(string path)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite, Share = FileShare.Delete, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        return new FileStream(path, options);
    }
}
