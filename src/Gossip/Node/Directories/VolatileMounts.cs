namespace Gossip.Node;

/// <summary>Refuses a data directory that ends with its container, its pod or a reboot. Only Linux shows that.</summary>
internal static class VolatileMounts
{
    /// <exception cref="TableStoreException">The mounts show that the directory will not last.</exception>
    public static void Refuse(string directory)
    {
        if (OperatingSystem.IsLinux() && FindStorage(directory) is { } storage)
        {
            throw new TableStoreException(
                TableStoreFailure.Volatile,
                $"The data directory '{directory}' is on {storage}, so its data would not last. Mount a persistent volume there, or correct "
                + "Table.DataDirectory. If the data may be lost, set Table.AcceptLoss.");
        }
    }

    /// <summary>Names the volatile storage of a full path, or returns null. The format of the mounts is that of proc_pid_mountinfo(5).</summary>
    public static string? Describe(string mountInfo, string directory, bool isInContainer)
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
                    "overlay" or "fuse.fuse-overlayfs" when point is "/" && isInContainer => "the container's writable layer",
                    _ => null,
                };
            }
        }

        return storage;
    }

    private static string? FindStorage(string directory)
    {
        try
        {
            return Describe(File.ReadAllText("/proc/self/mountinfo"), FollowLinks(new DirectoryInfo(directory)), IsInContainer());
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null; // a sandbox may hide the mounts
        }
    }

    /// <summary>Outside a container, an overlay at the root can be a device's lasting file system. Docker and Podman create these files.</summary>
    private static bool IsInContainer() => Environment.GetEnvironmentVariable("DOTNET_RUNNING_IN_CONTAINER") is "true" or "1"
        || Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_HOST") is not null
        || File.Exists("/.dockerenv")
        || File.Exists("/run/.containerenv");

    /// <summary>Gets the path without symbolic links, any of which may lead to another mount.</summary>
    private static string FollowLinks(DirectoryInfo directory)
    {
        if (directory.Parent is not { } parent)
        {
            return directory.FullName;
        }

        var entry = new DirectoryInfo(Path.Combine(FollowLinks(parent), directory.Name));
        return entry.LinkTarget is null ? entry.FullName : FollowLinks(new DirectoryInfo(entry.ResolveLinkTarget(returnFinalTarget: true)!.FullName));
    }

    private static string Unescape(string field) => field
        .Replace(@"\040", " ", StringComparison.Ordinal)
        .Replace(@"\011", "\t", StringComparison.Ordinal)
        .Replace(@"\012", "\n", StringComparison.Ordinal)
        .Replace(@"\134", @"\", StringComparison.Ordinal);
}
