using System.IO.Enumeration;
using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Paxos;

/// <summary>Keeps other local users out of a data directory, whose files have all values of the store in the clear.</summary>
/// <remarks>
/// A folder with the set-group-ID bit is shared with its group on purpose, as Kubernetes does for <c>fsGroup</c>. That group keeps its access. On Windows,
/// files inherit the access rules of the data directory.
/// </remarks>
internal static class PrivateFiles
{
    private const UnixFileMode Group = UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute;
    private const UnixFileMode Others = UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;
    private const UnixFileMode NewFolder = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute | Group;
    private const UnixFileMode NewFile = NewFolder & ~(UnixFileMode.UserExecute | UnixFileMode.GroupExecute);

    /// <summary>The names that any version has used in a data directory. Other files there are the application's.</summary>
    private static readonly string[] OwnNames =
    [
        "identity", "checkpoint", "checkpoint-*", "log-*", "flushed", "lock", "replica", "replica-*", "replicas.lock", "coordination", "coordination.created",
        "damaged-*", "superseded-*", "stopped-silo-*", "use-anyway", "check-recovery",
    ];

    public static FileStream Open(string file, FileMode mode, FileAccess access, FileShare share)
    {
        var options = new FileStreamOptions { Mode = mode, Access = access, Share = share, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = NewFile & ~FindExcluded(Path.GetDirectoryName(file)!);
        }

        return new FileStream(file, options);
    }

    /// <summary>Opens a handle. The file is created first, because <see cref="File.OpenHandle"/> takes no permissions.</summary>
    public static SafeFileHandle OpenHandle(string file, FileMode mode)
    {
        Open(file, mode, FileAccess.Write, FileShare.Read).Dispose();
        return File.OpenHandle(file, FileMode.Open, FileAccess.Write, FileShare.Read);
    }

    public static void CreateDirectory(string path, string parent)
    {
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path);
        }
        else
        {
            Directory.CreateDirectory(path, NewFolder & ~FindExcluded(parent));
        }
    }

    /// <summary>Makes the library's files in a data directory private, and the directory too, unless it has other files.</summary>
    public static void Protect(string root)
    {
        var directory = new DirectoryInfo(root);
        var withHidden = new EnumerationOptions { IgnoreInaccessible = true, AttributesToSkip = FileAttributes.None };
        var entries = directory.GetFileSystemInfos("*", withHidden).ToLookup(IsOwn);
        var isOnlyOurs = entries[false].All(static entry => entry.Name == "lost+found");
        foreach (var entry in isOnlyOurs ? entries[true].Prepend(directory) : entries[true])
        {
            Restrict(entry, root);
        }

        foreach (var folder in entries[true].OfType<DirectoryInfo>())
        {
            Protect(folder.FullName);
        }
    }

    private static bool IsOwn(FileSystemInfo entry)
    {
        var name = entry.Extension == DurableFile.TemporarySuffix ? Path.GetFileNameWithoutExtension(entry.Name) : entry.Name;
        return entry.LinkTarget is null && OwnNames.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false));
    }

    private static void Restrict(FileSystemInfo entry, string folder)
    {
        try
        {
            if (OperatingSystem.IsWindows())
            {
                RestrictOnWindows(entry as DirectoryInfo);
            }
            else
            {
                var mode = File.GetUnixFileMode(entry.FullName);
                File.SetUnixFileMode(entry.FullName, mode & ~FindExcluded(folder));
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A volume's root usually belongs to another user, some file systems have no permissions, and a running replica deletes its old files.
        }
    }

    [UnsupportedOSPlatform("windows")]
    private static UnixFileMode FindExcluded(string folder) => File.GetUnixFileMode(folder).HasFlag(UnixFileMode.SetGroup) ? Others : Group | Others;

    [SupportedOSPlatform("windows")]
    private static void RestrictOnWindows(DirectoryInfo? folder)
    {
        using var user = WindowsIdentity.GetCurrent();
        SecurityIdentifier[] allowed = [user.User!, new(WellKnownSidType.LocalSystemSid, null), new(WellKnownSidType.BuiltinAdministratorsSid, null)];
        var rules = new DirectorySecurity();
        rules.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        foreach (var account in allowed)
        {
            rules.AddAccessRule(new FileSystemAccessRule(
                account, FileSystemRights.FullControl, InheritanceFlags.ContainerInherit | InheritanceFlags.ObjectInherit, default, AccessControlType.Allow));
        }

        folder?.SetAccessControl(rules);
    }
}
