using System.Formats.Tar;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Security.Principal;

namespace Gossip.Paxos;

/// <summary>Says what to do about a data directory that cannot be written, by the system's error.</summary>
internal static partial class DiskErrorHints
{
    private const string Option = $"{nameof(TableOptions)}.{nameof(TableOptions.DataDirectory)}";

    /// <summary>ERROR_WRITE_PROTECT on Windows, and elsewhere EROFS.</summary>
    private static readonly int ReadOnly = OperatingSystem.IsWindows() ? 19 : 30;

    public static string For(string path, Exception error)
    {
        var cause = error is CheckpointException { InnerException: { } inner } ? inner : error;
        if (cause is UnauthorizedAccessException)
        {
            return $"This process runs as {DescribeUser()}. {DescribeOwner(path)}Give this user "
                + $"write access to the directory and its files (chown, or fsGroup on Kubernetes), or choose another directory ({Option}).";
        }

        var number = cause.HResult & ushort.MaxValue;
        if (IsDiskFull(number))
        {
            return $"Free up disk space, or choose another directory ({Option}).";
        }

        return number == ReadOnly
            ? $"Mount a writable volume there, or choose another directory ({Option})."
            : $"Check the path and its disk, or choose another directory ({Option}).";
    }

    private static bool IsDiskFull(int number)
    {
        if (OperatingSystem.IsWindows())
        {
            return number is 39 or 112 or 1295; // ERROR_HANDLE_DISK_FULL, ERROR_DISK_FULL, ERROR_DISK_QUOTA_EXCEEDED
        }

        const int NoSpace = 28; // ENOSPC
        var overQuota = OperatingSystem.IsLinux() ? 122 : 69; // EDQUOT
        return number == NoSpace || number == overQuota;
    }

    /// <summary>The user of a container often has a number, but no name.</summary>
    private static string DescribeUser()
    {
        try
        {
            return OperatingSystem.IsWindows() ? $"the user {Environment.UserName}" : Describe(Environment.UserName, GetUserId());
        }
        catch (Exception e) when (e is DllNotFoundException or EntryPointNotFoundException)
        {
            return $"the user '{Environment.UserName}'";
        }
    }

    /// <summary>Names the owner of the directory, or of its nearest parent if it could not be created. Empty if the system does not tell.</summary>
    private static string DescribeOwner(string path)
    {
        var directory = new DirectoryInfo(path);
        while (directory is { Exists: false, Parent: { } parent })
        {
            directory = parent;
        }

        try
        {
            return $"The owner of '{directory.FullName}' is {ReadOwner(directory)}. ";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or IdentityNotMappedException or InvalidOperationException)
        {
            return "";
        }
    }

    private static string ReadOwner(DirectoryInfo directory)
    {
        if (OperatingSystem.IsWindows())
        {
            return $"{directory.GetAccessControl().GetOwner(typeof(NTAccount))}";
        }

        // The header of an archive is the only place where .NET shows an owner on Unix. The entry of a directory has no content.
        using var archive = new MemoryStream();
        using (var writer = new TarWriter(archive, leaveOpen: true))
        {
            writer.WriteEntry((directory.ResolveLinkTarget(returnFinalTarget: true) ?? directory).FullName, "directory");
        }

        archive.Position = 0;
        using var reader = new TarReader(archive);
        var entry = (PosixTarEntry)reader.GetNextEntry()!;
        return Describe(entry.UserName, (uint)entry.Uid);
    }

    private static string Describe(string name, uint id) =>
        string.Create(CultureInfo.InvariantCulture, $"the user {id}{(name.Length > 0 ? $" ({name})" : "")}");

    [LibraryImport("libc", EntryPoint = "geteuid")]
    private static partial uint GetUserId();
}
