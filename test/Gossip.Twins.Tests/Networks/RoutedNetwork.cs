namespace Gossip.Twins.Tests;

/// <summary>Machines around one router, with no route to any other network.</summary>
internal sealed class RoutedNetwork(Launcher launcher, Machine router)
{
    /// <summary>The router's address. Redis runs there too.</summary>
    public const string RouterAddress = "10.77.0.254";

    private int _machines;

    public Machine Router => router;

    public static async Task<RoutedNetwork> CreateAsync(Launcher launcher)
    {
        var router = await Machine.CreateAsync(launcher, RouterAddress);
        await router.RunScriptAsync($"ip address add {RouterAddress} dev lo; echo 1 >/proc/sys/net/ipv4/ip_forward");
        return new RoutedNetwork(launcher, router);
    }

    public static async Task<RoutedNetwork> CreateAsync(Launcher launcher, TwinScene scene)
    {
        var network = await CreateAsync(launcher);
        var router = network.Router;
        if (!scene.HasUdp)
        {
            await router.RunAsync("nft", "table ip tcp_only { chain forward { type filter hook forward priority 0; ip protocol udp drop; }; }");
        }

        if (scene.ForgetsAfter is { } idleTime)
        {
            await router.RunScriptAsync($$"""
                nft 'table ip stateful { chain forward { type filter hook forward priority 0; ct state invalid drop; }; }'
                echo 0 >/proc/sys/net/netfilter/nf_conntrack_tcp_loose
                echo {{idleTime.TotalSeconds}} >/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_established
                """);
        }

        return network;
    }

    public async Task<Machine> AddMachineAsync()
    {
        var number = Interlocked.Increment(ref _machines);
        var machine = await Machine.CreateAsync(launcher, $"10.77.0.{number}");
        await router.RunScriptAsync($"""
            ip link add port{number} up type veth peer name eth0 netns {machine.Namespace}
            ip route add {machine.Address} dev port{number}
            """);
        await machine.RunScriptAsync($"ip address add {machine.Address} dev eth0");
        await ConnectAsync(machine);
        return machine;
    }

    /// <summary>Brings a machine's card up, with its route.</summary>
    public static async Task ConnectAsync(Machine machine)
    {
        await machine.RunScriptAsync($"""
            ip link set eth0 up
            ip route replace 10.77.0.0/24 via {RouterAddress} dev eth0 onlink
            """);
        await machine.WaitForCardAsync("eth0");
    }
}
