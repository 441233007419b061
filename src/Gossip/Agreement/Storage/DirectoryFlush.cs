using System.Runtime.InteropServices;

namespace Gossip.Agreement;

/// <summary>
/// Flushes a directory, so that newly created or renamed files survive a power failure. .NET has no API for this. Windows does not need it: NTFS journals its
/// directories, and flushing a file also makes its directory entry durable.
/// </summary>
internal static partial class DirectoryFlush
{
    private const int ReadOnly = 0;

    /// <summary>
    /// The error numbers for a directory that cannot be opened or flushed, as on some network and user-space file systems. They are EACCES and EISDIR from
    /// open, and EBADF and EINVAL from fsync (PostgreSQL ignores the same four). The list also has ENOSYS and EOPNOTSUPP, whose numbers differ between Linux
    /// and the BSDs. EACCES also occurs if this user may create files in the directory but not list them.
    /// </summary>
    private static readonly int[] Unsupported = OperatingSystem.IsLinux() ? [9, 13, 21, 22, 38, 95] : [9, 13, 21, 22, 78, 45, 102];

    /// <summary>Flushes a directory.</summary>
    /// <returns>False if the file system cannot flush directories.</returns>
    /// <exception cref="IOException">The flush failed.</exception>
    public static bool Flush(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            return true;
        }

        var descriptor = Open(path, ReadOnly);
        if (descriptor < 0)
        {
            return HandleLastError(path);
        }

        try
        {
            return Sync(descriptor) == 0 || HandleLastError(path);
        }
        finally
        {
            _ = Close(descriptor);
        }
    }

    /// <summary>Returns false if the last error means that the platform cannot flush the directory. Throws for any other error.</summary>
    private static bool HandleLastError(string path) => Unsupported.Contains(Marshal.GetLastPInvokeError())
        ? false
        : throw new IOException($"The directory '{path}' cannot be flushed: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}");

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int Sync(int descriptor);

    [LibraryImport("libc", EntryPoint = "close")]
    private static partial int Close(int descriptor);
}
