using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Paxos;

/// <summary>
/// Flushes files and directories by calling the platform. .NET cannot open a directory, so RandomAccess.FlushToDisk would serve only
/// for files.
/// </summary>
/// <remarks>
/// A failed flush must not be repeated. The system may have marked the unwritten pages as clean, so a second flush succeeds without writing them (Rebello et
/// al. 2020). The caller writes the data again, to a new file.
/// </remarks>
internal static partial class DiskFlush
{
    private const int ReadOnly = 0;

    /// <summary>F_FULLFSYNC. On macOS, fsync leaves the data in the cache of the drive.</summary>
    private const int FullSync = 51;

    /// <summary>EINTR.</summary>
    private const int Interrupted = 4;

    /// <summary>EBADF, with which some systems refuse to flush a directory.</summary>
    private const int BadDescriptor = 9;

    /// <summary>EACCES and EISDIR. EACCES occurs if this user may create files in a directory but not list them.</summary>
    private static readonly int[] CannotOpen = [13, 21];

    /// <summary>The errors of file systems that cannot flush, such as some network and user-space ones.</summary>
    private static readonly int[] Unsupported = GetUnsupportedErrors();

    /// <summary>Whether the platform can be called. A statically linked program cannot load libc by its name.</summary>
    private static readonly bool CanCall = OperatingSystem.IsWindows() || CanLoadLibc();

    /// <summary>Flushes a file.</summary>
    /// <returns>False if the file system cannot flush files, or if a failure would go unnoticed.</returns>
    /// <exception cref="DiskFlushException">The flush failed.</exception>
    public static bool FlushFile(SafeFileHandle file)
    {
        if (CanCall)
        {
            return Check(Flush(file));
        }

#pragma warning disable RS0030 // a flush that hides its failure is better than none
        RandomAccess.FlushToDisk(file);
#pragma warning restore RS0030
        return false;
    }

    /// <summary>Makes the new name of a renamed file durable. On Windows, a flush of the file does that.</summary>
    /// <inheritdoc cref="FlushDirectory" path="/returns|/exception"/>
    public static bool FlushRename(string file)
    {
        if (!OperatingSystem.IsWindows())
        {
            return FlushDirectory(Path.GetDirectoryName(file)!);
        }

        using var handle = File.OpenHandle(file, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        return FlushFile(handle);
    }

    /// <summary>
    /// Flushes a directory, so that newly created files survive a power failure. Windows does not need it: NTFS journals its directories, and
    /// flushing a file also makes its directory entry durable.
    /// </summary>
    /// <returns>False if the file system cannot flush directories.</returns>
    /// <exception cref="IOException">The directory cannot be opened, or the flush failed.</exception>
    public static bool FlushDirectory(string path)
    {
        if (OperatingSystem.IsWindows() || !CanCall)
        {
            return CanCall;
        }

        var descriptor = Open(path, ReadOnly);
        if (descriptor < 0)
        {
            var error = Marshal.GetLastPInvokeError();
            if (CannotOpen.Contains(error))
            {
                return false;
            }

            throw new IOException($"The directory '{path}' cannot be flushed: {Marshal.GetPInvokeErrorMessage(error)}", error);
        }

        using var directory = new SafeFileHandle(descriptor, ownsHandle: true);
        var result = Flush(directory);
        return result != BadDescriptor && Check(result);
    }

    private static bool CanLoadLibc()
    {
        try
        {
            _ = Open("", ReadOnly); // no file has that name
            return true;
        }
        catch (Exception e) when (e is DllNotFoundException or EntryPointNotFoundException)
        {
            return false;
        }
    }

    private static int[] GetUnsupportedErrors()
    {
        if (OperatingSystem.IsWindows())
        {
            return [1, 50]; // ERROR_INVALID_FUNCTION, ERROR_NOT_SUPPORTED
        }

        // EINVAL, ENOSYS and EOPNOTSUPP. The BSDs add ENOTSUP and ENOTTY.
        return OperatingSystem.IsLinux() ? [22, 38, 95] : [22, 78, 102, 45, 25];
    }

    /// <summary>Returns false if the file system cannot flush, and throws for any other error.</summary>
    private static bool Check(int error)
    {
        if (error != 0 && !Unsupported.Contains(error))
        {
            throw new DiskFlushException(error);
        }

        return error == 0;
    }

    /// <summary>Returns the platform's error number, or 0.</summary>
    private static int Flush(SafeFileHandle handle)
    {
        if (OperatingSystem.IsWindows())
        {
            return FlushFileBuffers(handle) != 0 ? 0 : Marshal.GetLastPInvokeError();
        }

        if (OperatingSystem.IsMacOS())
        {
            var error = Call(static file => Control(file, FullSync), handle);
            if (!Unsupported.Contains(error))
            {
                return error;
            }
        }

        return Call(Sync, handle);
    }

    private static int Call(Func<SafeFileHandle, int> flush, SafeFileHandle handle)
    {
        int error;
        do
        {
            error = flush(handle) == -1 ? Marshal.GetLastPInvokeError() : 0;
        }
        while (error == Interrupted);
        return error;
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int Sync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int Control(SafeFileHandle file, int command);

    [LibraryImport("kernel32", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static partial int FlushFileBuffers(SafeFileHandle file);
}

/// <summary>The platform reported that written data did not reach the disk.</summary>
internal sealed class DiskFlushException(int error) : IOException($"A flush to the disk failed: {Marshal.GetPInvokeErrorMessage(error)}", error);
