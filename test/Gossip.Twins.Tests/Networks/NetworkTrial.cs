using System.Diagnostics;
using Gossip.Tests;

namespace Gossip.Twins.Tests;

/// <summary>Finds out whether this machine can build private networks.</summary>
internal static class NetworkTrial
{
    public static async Task SkipUnlessPossibleAsync(string logFolder)
    {
        const string Needs = "The test needs Linux, root, and the packages util-linux, iproute2, nftables and redis-server.";
        const string Trial =
            "PATH=$PATH:/usr/sbin:/sbin; setpriv --pdeathsig=KILL unshare --net sh -ec 'ip link set lo up; nft add table ip trial; redis-server --version'";
        Skipping.Unless(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, Needs);
        var log = new ProcessLog("trial", Directory.CreateDirectory(logFolder).FullName);
        await using var trial = TestProcess.Start(new ProcessStartInfo("sh", ["-c", Trial]), log: log);
        var exitCode = await trial.WaitForExitAsync();
        Skipping.Unless(exitCode == 0, $"{Needs} {trial.Output}");
    }
}
