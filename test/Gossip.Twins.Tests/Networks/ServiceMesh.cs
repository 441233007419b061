using System.Collections.Concurrent;
using Gossip.Tests;

namespace Gossip.Twins.Tests;

/// <summary>Sends the TCP of some machines through their sidecars, and leaves UDP alone.</summary>
internal sealed class ServiceMesh
{
    private readonly ConcurrentDictionary<Machine, TestProcess> _sidecars = new();

    public async Task AddAsync(Machine machine)
    {
        var redirect = $"tcp dport != {TwinCluster.GatewayPort} redirect to {Protocol.SidecarPort};";
        await machine.RunAsync("nft", $$"""
            table ip mesh {
                chain incoming { type nat hook prerouting priority -100; {{redirect}} }
                chain outgoing { type nat hook output priority -100; oif lo accept; meta mark {{Protocol.SidecarMark}} accept; {{redirect}} }
            }
            """);
        var sidecar = await PrepareAsync(machine);
        await ListenAsync(machine, sidecar, Protocol.Now);
    }

    public async Task RestartAsync(Machine machine, TimeSpan gap)
    {
        var successor = await PrepareAsync(machine);
        _sidecars[machine].Kill();
        await ListenAsync(machine, successor, Protocol.Now + gap);
    }

    private static async Task<TestProcess> PrepareAsync(Machine machine)
    {
        var sidecar = await machine.StartAsync(nameof(Role.Sidecar), AppProcess.CommandOf(Role.Sidecar));
        await sidecar.WhenAsync(Protocol.SidecarWaits);
        return sidecar;
    }

    private async Task ListenAsync(Machine machine, TestProcess sidecar, TimeSpan start)
    {
        await sidecar.WriteLineAsync(start.ToString());
        await sidecar.WhenAsync(Protocol.SidecarListens);
        _sidecars[machine] = sidecar;
    }
}
