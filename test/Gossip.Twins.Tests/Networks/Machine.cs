using Gossip.Tests;

namespace Gossip.Twins.Tests;

/// <summary>
/// A network and a host name. Their namespaces are anonymous, so they end with their last process, and cannot collide with those of other runs.
/// </summary>
internal sealed class Machine(Launcher launcher, TestProcess holder, string address)
{
    public string Address => address;

    public string Namespace => $"/proc/{holder.Id}/ns/net";

    public static async Task<Machine> CreateAsync(Launcher launcher, string address)
    {
        // Until it prints, the holder may still be in the namespace of the test.
        var script = $"hostname host-{address.Replace('.', '-')}; ip link set lo up; echo isolated; exec cat";
        var holder = await launcher.StartAsync(["unshare", "--net", "--uts", "sh", "-ec", script]);
        await holder.WhenAsync("isolated");
        return new Machine(launcher, holder, address);
    }

    /// <summary>Starts a program. It sees the host name as its kernel's boot id, so that it takes the other machines for real ones.</summary>
    public Task<TestProcess> StartAsync(string name, string[] command, Action<string>? onLine = null)
    {
        const string Script = "mount --bind /proc/sys/kernel/hostname /proc/sys/kernel/random/boot_id; exec \"$@\"";
        return launcher.StartAsync(Inside(["unshare", "--mount", "sh", "-ec", Script, "sh", .. command]), $"{name}-{address}", onLine);
    }

    public Task<string> RunAsync(params string[] command) => launcher.RunAsync(Inside(command));

    public Task RunScriptAsync(string script) => RunAsync("sh", "-ec", script);

    /// <summary>Waits until a card counts as up. Linux takes up to a second for that if both ends of its cable have the same index.</summary>
    /// <remarks>Orleans skips a card that is down when it chooses its address.</remarks>
    public Task WaitForCardAsync(string name) =>
        RunAsync("timeout", "30", "sh", "-c", $"until ip link show {name} | grep -q 'state UP'; do sleep 0.05; done");

    private string[] Inside(string[] command) => ["nsenter", $"--target={holder.Id}", "--net", "--uts", .. command];
}
