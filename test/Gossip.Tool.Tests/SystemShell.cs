using Gossip.Tests;

namespace Gossip.Tool.Tests;

/// <summary>Command lines for /bin/sh and cmd.exe.</summary>
internal static class SystemShell
{
    public static string Line(string unix, string windows) => OperatingSystem.IsWindows() ? windows : unix;

    /// <summary>The words that run a line.</summary>
    public static string[] Command(string unix, string windows) => OperatingSystem.IsWindows() ? ["cmd.exe", "/d", "/c", windows] : ["/bin/sh", "-c", unix];

    public static void SkipOnWindows() => Skipping.Unless(!OperatingSystem.IsWindows(), "It needs /bin/sh and the programs and signals of Unix.");
}
