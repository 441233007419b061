using System.Diagnostics;
using Xunit;

namespace Gossip.Tests.Transport;

/// <summary>Runs an internal method of a test class in a network namespace of its own. It may change the firewall, whose rules end with its process.</summary>
internal static class NetworkNamespace
{
    private const string ParentVariable = "GOSSIP_TEST_PARENT_NETWORK";
    private const string ArgumentVariable = "GOSSIP_TEST_ARGUMENT";

    private static string? Current => new FileInfo("/proc/self/ns/net").LinkTarget;

    /// <summary>Runs the test after a shell command that sets the network up. Skips if this machine cannot run that command.</summary>
    public static async Task RunAsync(Type tests, string method, string setUp = "iptables --flush", string argument = "")
    {
        setUp = $"ip link set lo up && {setUp}";
        const string Needs = "A firewall in a network namespace needs Linux with util-linux, iproute2 and iptables, and root.";
        Skipping.Unless(OperatingSystem.IsLinux(), Needs);
        var (exitCode, output, errors) = await TestProcess.RunAsync(new ProcessStartInfo("sh", ["-c", "unshare --net sh -c \"$0\"", setUp]));
        Skipping.Unless(exitCode == 0, $"{Needs} {errors}");

        var program = Path.Combine(AppContext.BaseDirectory, "Gossip.Tests.dll");
        var start = new ProcessStartInfo(
            "unshare", ["--net", "sh", "-c", $"{setUp} && exec dotnet exec \"$0\" child \"$1\" \"$2\"", program, tests.FullName!, method]);
        (start.Environment[ParentVariable], start.Environment[ArgumentVariable]) = (Current, argument);
        (exitCode, output, errors) = await TestProcess.RunAsync(start);
        Assert.True(exitCode == 0, output + errors);
    }

    /// <summary>Stops a method that <see cref="RunAsync"/> did not start, so that it never changes the machine's own firewall. Returns its argument.</summary>
    public static string Enter()
    {
        Assert.True(Environment.GetEnvironmentVariable(ParentVariable) is { } parent && parent != Current);
        return Environment.GetEnvironmentVariable(ArgumentVariable) ?? "";
    }

    public static async Task FilterAsync(string rule)
    {
        Enter();
        var (exitCode, _, errors) = await TestProcess.RunAsync(new ProcessStartInfo("iptables", ["--wait", .. rule.Split(' ')]));
        Assert.True(exitCode == 0, errors);
    }
}
