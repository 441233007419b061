using System.Globalization;

namespace Gossip.Transport;

/// <summary>In a user namespace, Linux shows all users that it does not map under one id, which is usually that of <c>nobody</c>.</summary>
internal static class UserNamespace
{
    private const string MapsAll = "4294967295";

    /// <summary>Whether sockets of other users can appear with a user's id.</summary>
    public static bool SharesId(uint user)
    {
        const string Map = "/proc/self/uid_map";
        const string Overflow = "/proc/sys/kernel/overflowuid";
        const string UsualOverflow = "65534";
        if (!File.Exists(Map) || File.ReadAllText(Map).Contains(MapsAll, StringComparison.Ordinal))
        {
            return false;
        }

        var unmapped = File.Exists(Overflow) ? File.ReadAllText(Overflow) : UsualOverflow;
        return user == uint.Parse(unmapped, CultureInfo.InvariantCulture);
    }

    /// <summary>Whether a process of this user has a socket. The kernel shows the files of no other process.</summary>
    public static bool HasOwnSocket(string inode)
    {
        var processes = Directory.EnumerateDirectories("/proc").Where(static folder => char.IsAsciiDigit(Path.GetFileName(folder)[0]));
        return processes.Prepend("/proc/self").Any(process => Holds(process, $"socket:[{inode}]"));
    }

    private static bool Holds(string process, string socket)
    {
        try
        {
            return new DirectoryInfo(Path.Combine(process, "fd")).EnumerateFileSystemInfos().Any(file => file.LinkTarget == socket);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false; // it is another user's, or has ended
        }
    }
}
