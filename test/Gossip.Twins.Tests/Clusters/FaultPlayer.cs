using Gossip.Tests;
using Xunit;

namespace Gossip.Twins.Tests;

/// <summary>Inflicts a fault on a cluster, and ends it.</summary>
internal sealed class FaultPlayer(TwinCluster cluster, Fault fault)
{
    private const string ResetTcp = "meta l4proto tcp reject with tcp reset";
    private const string Reject = "reject";

    private static readonly string[] Incoming = ["input"];
    private static readonly string[] Outgoing = ["output"];
    private static readonly string[] BothWays = ["input", "output"];

    private static readonly TimeSpan StarvedWait = TimeSpan.FromMilliseconds(450);
    private static readonly TimeSpan SlowDatabaseWait = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ShortRun = TimeSpan.FromMilliseconds(50);

    /// <summary>Lets a probe of Orleans succeed between two faults, while a vote from the first fault still counts.</summary>
    private static readonly TimeSpan TurnGap = TimeSpan.FromSeconds(15);

    /// <summary>Covers the traffic that follows the last message.</summary>
    private static readonly TimeSpan IdleMargin = TimeSpan.FromSeconds(5);

    /// <summary>The silos, beginning with the victim.</summary>
    private readonly AppProcess[] _silos = [.. cluster.Silos.Skip(fault.Victim), .. cluster.Silos.Take(fault.Victim)];

    /// <summary>Gets how long the others took to declare the victim dead, or null if the fault has not waited for that.</summary>
    public TimeSpan? DeadAfter { get; private set; }

    private AppProcess Victim => _silos[0];

    private AppProcess[] Minority => _silos[..Math.Max(1, (_silos.Length - 1) / 2)];

    private AppProcess[] Others => _silos[Minority.Length..];

    public Task PlayAsync() => fault.Kind switch
    {
        FaultKind.Start => Task.CompletedTask,
        FaultKind.Pause => PauseAsync(Victim.Process, fault.Length),
        FaultKind.Freeze => Task.WhenAll(CutAsync([Victim]), PauseAsync(Victim.Process, fault.Length)),
        FaultKind.Starve => ThrottleAsync(Victim.Process, StarvedWait),
        FaultKind.BlockThreads => Task.WhenAll(Victim.SendAsync(Command.BlockThreads, fault.Seconds), DelayAsync(fault.Length)),
        FaultKind.Cut => CutAsync(Minority),
        FaultKind.Split => RouteAsync(Drop(Minority, Others), Drop(Others, Minority)),
        FaultKind.Deaf => RouteAsync(Drop(Others, Minority)),
        FaultKind.OneWay => RouteAsync(Drop([Victim], [Others[0]])),
        FaultKind.DropNew => FilterAsync([Victim], BothWays, "tcp flags & (syn | ack) == syn drop", "ip protocol udp drop"),
        FaultKind.Reject => FilterAsync([Victim], BothWays, Reject),
        FaultKind.RejectIn => FilterAsync([Victim], Incoming, Reject),
        FaultKind.RejectAll => FilterAsync(_silos, Incoming, Reject),
        FaultKind.Reset => FilterAsync([Victim], Incoming, ResetTcp, Reject),
        FaultKind.ResetAll => FilterAsync(_silos, Incoming, ResetTcp, Reject),
        FaultKind.ResetOut => FilterAsync([Victim], Outgoing, ResetTcp, Reject),
        FaultKind.ResetInTurn => ResetInTurnAsync(),
        FaultKind.ResetTcp => FilterAsync([Victim], BothWays, ResetTcp),
        FaultKind.SidecarRestart => cluster.Mesh.RestartAsync(Victim.Machine, fault.Length),
        FaultKind.Forget => HoldMessagesAsync(fault.Length + IdleMargin),
        FaultKind.Crash => CrashAsync(Task.CompletedTask),
        FaultKind.Restart => RestartAsync(Victim),
        FaultKind.CrashContainer => ReplaceMachineAsync(CrashContainerAsync),
        FaultKind.Lose => ReplaceMachineAsync(LoseAsync),
        FaultKind.DatabaseDown => CrashAsync(PauseAsync(cluster.Redis!.Process, fault.Length)),
        FaultKind.DatabaseSlow => CrashAsync(ThrottleAsync(cluster.Redis!.Process, SlowDatabaseWait)),
        FaultKind.Join => OnNewMachineAsync(machine => VisitAsync(machine)),
        FaultKind.JoinBlocked => OnNewMachineAsync(machine => Firewall.BlockGossipAsync(machine, () => VisitAsync(machine))),
        FaultKind.WrongKey => OnNewMachineAsync(machine => VisitAsync(machine, TwinCluster.CreateKey())),
        FaultKind.PortInUse => OnNewMachineAsync(VisitWithPortInUseAsync),
        FaultKind.ClientsBlocked => Firewall.BlockGossipAsync(cluster.Clients.Machine, RunNewClientsAsync),
        FaultKind.StopBlocked => StopBlockedAsync(),
        FaultKind.StopAll => StopAllAsync(),
        FaultKind.Burst => new LoadPlayer(cluster).BurstAsync(),
        FaultKind.SlowHandler => new LoadPlayer(cluster).HangAsync(fault.Length),
        _ => throw new NotSupportedException($"The fault {fault} cannot be played."),
    };

    private static Task DelayAsync(TimeSpan time) => Task.Delay(time, TestContext.Current.CancellationToken);

    private static string SetOf(AppProcess[] silos) => $"{{ {string.Join(", ", silos.Select(static silo => silo.Machine.Address))} }}";

    private static string Drop(AppProcess[] senders, AppProcess[] receivers) => $"ip saddr {SetOf(senders)} ip daddr {SetOf(receivers)} drop";

    private static async Task PauseAsync(TestProcess process, TimeSpan time)
    {
        process.Signal("STOP");
        await DelayAsync(time);
        process.Signal("CONT");
    }

    private async Task ThrottleAsync(TestProcess process, TimeSpan wait)
    {
        var end = Protocol.Now + fault.Length;
        while (Protocol.Now < end)
        {
            await PauseAsync(process, wait);
            await DelayAsync(ShortRun);
        }
    }

    private Task CutAsync(AppProcess[] silos) => RouteAsync($"ip saddr {SetOf(silos)} drop", $"ip daddr {SetOf(silos)} drop");

    private Task RouteAsync(params string[] rules) => Firewall.ApplyAsync(cluster.Network.Router, fault.Length, ["forward", .. BothWays], rules);

    /// <summary>Applies rules on the silos' own machines. Resets pass, and so does Redis, so that a false vote is written at once.</summary>
    private Task FilterAsync(AppProcess[] silos, string[] hooks, params string[] rules)
    {
        string[] exceptions =
        [
            "tcp flags rst accept",
            $"ip saddr {RoutedNetwork.RouterAddress} accept",
            $"ip daddr {RoutedNetwork.RouterAddress} accept",
            $"tcp sport {TwinCluster.GatewayPort} accept",
            $"tcp dport {TwinCluster.GatewayPort} accept",
        ];
        return Task.WhenAll(silos.Select(silo => Firewall.ApplyAsync(silo.Machine, fault.Length, hooks, [.. exceptions, .. rules])));
    }

    private async Task ResetInTurnAsync()
    {
        await FilterAsync([Victim], Outgoing, ResetTcp, Reject);
        await DelayAsync(TurnGap);
        await FilterAsync([Others[0]], Outgoing, ResetTcp, Reject);
    }

    private async Task HoldMessagesAsync(TimeSpan time)
    {
        await cluster.SendToAllAsync(Command.HoldMessages, (int)time.TotalSeconds);
        await DelayAsync(time);
    }

    private async Task CrashAsync(Task otherFault)
    {
        var canBeDeclaredDead = !cluster.MajorityNeeds(Victim);
        await Victim.EndAsync("KILL");
        await otherFault;
        if (canBeDeclaredDead)
        {
            DeadAfter = await Recovery.WaitForDeathAsync(cluster);
        }

        await cluster.StartAsync(Role.Silo, Victim.Machine);
    }

    private async Task RestartAsync(AppProcess process)
    {
        await process.EndAsync("KILL");
        await cluster.StartAsync(process.Role, process.Machine);
    }

    private async Task CrashContainerAsync()
    {
        await Victim.EndAsync("KILL");
        await DelayAsync(ShortRun);
        await RemoveAddressAsync();
    }

    private async Task LoseAsync()
    {
        await RemoveAddressAsync();
        await Victim.EndAsync("KILL");
    }

    private Task<string> RemoveAddressAsync() => Victim.Machine.RunAsync("ip", "address", "flush", "dev", "eth0");

    private async Task ReplaceMachineAsync(Func<Task> end)
    {
        var losesMajority = cluster.MajorityNeeds(Victim);
        await end();
        if (losesMajority)
        {
            throw new LostMajorityException($"the table was on {Victim}");
        }

        DeadAfter = await Recovery.WaitForDeathAsync(cluster);
        await OnNewMachineAsync(machine => cluster.StartAsync(Role.Silo, machine));
    }

    private async Task OnNewMachineAsync(Func<Machine, Task> action) => await action(await cluster.AddSiloMachineAsync());

    private async Task VisitAsync(Machine machine, string? key = null)
    {
        var visitor = await cluster.StartAsync(Role.Silo, machine, key);
        await Recovery.WaitForCallsAsync(cluster, Protocol.Now);
        await DelayAsync(fault.Length);
        await visitor.EndAsync("TERM");
    }

    private async Task VisitWithPortInUseAsync(Machine machine)
    {
        await RedisServer.StartAsync(machine, TwinCluster.GossipPort);
        var visitor = await cluster.StartAsync(Role.Silo, machine);
        await Recovery.WaitForViewsAsync(cluster);
        visitor.Retire();
        await visitor.EndAsync("TERM");
    }

    private async Task RunNewClientsAsync()
    {
        await RestartAsync(cluster.Clients);
        await Recovery.WaitForCallsAsync(cluster, Protocol.Now);
        await DelayAsync(fault.Length);
    }

    private async Task StopBlockedAsync()
    {
        await Firewall.BlockGossipAsync(Victim.Machine, () => Victim.EndAsync("TERM"));
        await cluster.StartAsync(Role.Silo, Victim.Machine);
    }

    private async Task StopAllAsync()
    {
        var clients = cluster.Clients.Machine;
        await Task.WhenAll(cluster.Processes.Select(static process => process.EndAsync("TERM")));
        await cluster.StartAllAsync(_silos.Select(static silo => silo.Machine), clients);
    }
}
