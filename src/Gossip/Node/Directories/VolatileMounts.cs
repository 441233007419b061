using Microsoft.Extensions.Logging;

namespace Gossip.Node;

/// <summary>Detects a data directory that is deleted with its container or pod.</summary>
internal static partial class VolatileMounts
{
    /// <summary>Logs a warning if the process runs in a Linux container whose mounts show that the directory is volatile.</summary>
    public static void Warn(ILogger logger, string directory)
    {
        try
        {
            if (IsInContainer() && !HasLink(new DirectoryInfo(directory)) && Describe(File.ReadAllText("/proc/self/mountinfo"), directory) is { } storage)
            {
                LogVolatile(logger, directory, storage);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A sandbox may hide the mounts, and the node works without this warning.
        }
    }

    /// <summary>Names the volatile storage of a full path, or returns null. The format of the mounts is that of proc_pid_mountinfo(5).</summary>
    public static string? Describe(string mountInfo, string directory)
    {
        var path = directory + "/";
        var longest = 0;
        string? storage = null;
        foreach (var line in mountInfo.Split('\n'))
        {
            if (line.Split(" - ") is not [var mount, var source, ..] || mount.Split(' ') is not [_, _, _, var root, var point, ..])
            {
                continue;
            }

            var prefix = Unescape(point).TrimEnd('/') + "/";
            if (prefix.Length >= longest && path.StartsWith(prefix, StringComparison.Ordinal)) // a later mount hides an earlier one at the same point
            {
                longest = prefix.Length;
                storage = source.Split(' ')[0] switch
                {
                    _ when root.Contains("/kubernetes.io~empty-dir/", StringComparison.Ordinal) => "an emptyDir volume",
                    "tmpfs" or "ramfs" => "a file system in memory",
                    "overlay" or "fuse.fuse-overlayfs" when point is "/" => "the container's writable layer",
                    _ => null,
                };
            }
        }

        return storage;
    }

    private static bool IsInContainer() => OperatingSystem.IsLinux()
        && (Environment.GetEnvironmentVariable("DOTNET_RUNNING_IN_CONTAINER") is "true" or "1"
            || Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_HOST") is not null);

    /// <summary>Whether the path contains a symbolic link, which may lead to another mount.</summary>
    private static bool HasLink(DirectoryInfo? directory) => directory is not null && (directory.LinkTarget is not null || HasLink(directory.Parent));

    private static string Unescape(string field) => field
        .Replace(@"\040", " ", StringComparison.Ordinal)
        .Replace(@"\011", "\t", StringComparison.Ordinal)
        .Replace(@"\012", "\n", StringComparison.Ordinal)
        .Replace(@"\134", @"\", StringComparison.Ordinal);

    [LoggerMessage(110, LogLevel.Warning,
        "The data directory {Directory} is on {Storage}, which is deleted with its container or pod. The store, with any reminders, grain state and keys, "
            + "is lost when all instances are removed. To keep it, mount a persistent volume at Table.DataDirectory.")]
    private static partial void LogVolatile(ILogger logger, string directory, string storage);
}
