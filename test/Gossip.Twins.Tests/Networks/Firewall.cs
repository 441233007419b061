using Xunit;

namespace Gossip.Twins.Tests;

/// <summary>Applies rules of nftables on a machine.</summary>
internal static class Firewall
{
    /// <summary>Applies rules to TCP and UDP, and waits for their end. The kernel ends them, so a busy test cannot lengthen the fault of one twin.</summary>
    public static async Task ApplyAsync(Machine machine, TimeSpan length, string[] hooks, IEnumerable<string> rules)
    {
        var timedRules = string.Concat(rules.Select(static rule => $"ip protocol @harmed {rule}; "));
        var chains = hooks.Select(hook => $"chain {hook} {{ type filter hook {hook} priority 0; iif lo accept; oif lo accept; {timedRules} }}; ");
        await machine.RunAsync("nft", $$"""
            table ip fault {
                set harmed { type inet_proto; timeout {{length.TotalSeconds}}s; elements = { tcp, udp }; }
                {{string.Concat(chains)}}
            }
            """);
        await Task.Delay(length, TestContext.Current.CancellationToken);
        await machine.RunAsync("nft", "delete table ip fault");
    }

    /// <summary>Drops all packets from and to a machine, until <see cref="EndIsolationAsync"/>.</summary>
    public static Task IsolateAsync(Machine router, Machine machine)
    {
        var rules = $"ip saddr {machine.Address} drop; ip daddr {machine.Address} drop;";
        string[] hooks = ["input", "forward", "output"];
        var chains = hooks.Select(hook => $"chain {hook} {{ type filter hook {hook} priority 0; {rules} }}; ");
        return router.RunAsync("nft", $"table ip isolation {{ {string.Concat(chains)} }}");
    }

    /// <summary>Does nothing if no machine is isolated.</summary>
    public static Task EndIsolationAsync(Machine router) => router.RunAsync("nft", "add table ip isolation; delete table ip isolation");

    /// <summary>Drops the gossip of a machine during an action.</summary>
    public static async Task BlockGossipAsync(Machine machine, Func<Task> action)
    {
        var rules = $"th sport {TwinCluster.GossipPort} drop; th dport {TwinCluster.GossipPort} drop;";

        // These priorities see the ports as they are on the wire, also with a sidecar.
        await machine.RunAsync("nft", $$"""
            table ip closed_port {
                chain incoming { type filter hook prerouting priority -300; iif lo accept; {{rules}} }
                chain outgoing { type filter hook postrouting priority 300; oif lo accept; {{rules}} }
            }
            """);
        await action();
        await machine.RunAsync("nft", "delete table ip closed_port");
    }
}
