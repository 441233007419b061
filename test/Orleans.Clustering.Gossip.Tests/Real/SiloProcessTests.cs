using System.Diagnostics;
using Gossip.SiloProgram.Table;
using Gossip.Tests;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tests silos in processes, some of which are killed. They start whole clusters, so no other tests run beside them.</summary>
[Collection(SamplesAlone.Name)]
[Long]
public sealed class SiloProcessTests
{
    private const int Seats = 3;

    /// <summary>One silo more than there are voters.</summary>
    private const int Silos = Seats + 1;

    /// <summary>
    /// The time in which every silo must see a killed one as dead. The time for which a silo waited for a processor does not count, so that other work of
    /// the machine does not matter.
    /// </summary>
    private static readonly TimeSpan Detection = TimeSpan.FromSeconds(1.5);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Gossip_detects_any_killed_silo_without_Orleans_probes()
    {
        await using var cluster = await ProcessCluster.StartAsync(Silos, configure: static settings => settings with { MissedProbes = int.MaxValue });
        foreach (var role in Enum.GetValues<Role>())
        {
            var victim = await FindAsync(cluster, role);

            var processor = new ProcessorWait([Environment.ProcessId, .. cluster.Silos.Where(silo => silo != victim).Select(static silo => silo.Process.Id)]);

            var time = await cluster.KillAsync(victim); // by its own probes Orleans would never know

            var wait = processor.Longest;
            var result = $"{role} killed: all views say Dead after {time.TotalSeconds:0.00} s, with {wait.TotalSeconds:0.00} s of waiting for a processor";
            TestContext.Current.SendDiagnosticMessage(result);
            Assert.True(time - wait <= Detection, result);
            if (role != Role.WithoutSeat) // the last one
            {
                cluster.StartAgain(victim);
                await cluster.AwaitAsync(static report => report is { Active: Silos, Acceptors: Seats, Diagnosis: "" });
            }
        }
    }

    [Fact]
    public async Task Paused_silo_continues_or_stops_if_it_was_declared_dead()
    {
        Skipping.Unless(!OperatingSystem.IsWindows(), "Windows has no SIGSTOP.");
        await using var cluster = await ProcessCluster.StartAsync(
            Silos, configure: static settings => settings with { MissedProbes = int.MaxValue, PauseLimit = TimeSpan.FromSeconds(6) });
        var victim = await FindAsync(cluster, Role.InCharge);
        var address = (await victim.ReportAsync(Token)).Silo;

        victim.Process.Signal("STOP");
        await Task.Delay(TimeSpan.FromSeconds(5), Token); // less than PauseLimit
        victim.Process.Signal("CONT");
        await cluster.AwaitAsync(static report => report is { Active: Silos, Acceptors: Seats, Diagnosis: "" });

        victim.Process.Signal("STOP");
        await Task.WhenAll(cluster.Silos.Where(silo => silo != victim).Select(silo => silo.WhenDeadAsync(address, Token)));
        victim.Process.Signal("CONT");
        var clock = Stopwatch.StartNew();
        await victim.Process.WaitForExitAsync();

        Assert.InRange(clock.Elapsed, TimeSpan.Zero, TimeSpan.FromSeconds(15)); // 2 s of them are Orleans' own; its next regular read may take a minute
        TestContext.Current.SendDiagnosticMessage($"the process that was declared dead ended {clock.Elapsed.TotalSeconds:0.0} s after its pause");
    }

    [Fact]
    public async Task Table_accepts_writes_only_with_two_of_three_silos()
    {
        await using var cluster = await ProcessCluster.StartAsync(3, isDurable: true);
        var (last, second, first) = (cluster.Silos[0], cluster.Silos[1], cluster.Silos[2]);
        await cluster.KillAsync(first);
        Assert.True(await last.AskAsync<bool>(Verb.Write, Token));
        var version = await second.AskAsync<int>(Verb.Read, Token);
        var dead = (await second.ReportAsync(Token)).Silo;

        await second.KillAsync();
        foreach (var verb in new[] { Verb.Read, Verb.Write })
        {
            var refused = await Assert.ThrowsAsync<InvalidOperationException>(() => last.AskAsync<int>(verb, Token));
            Assert.Contains("2 of 3 voters must answer", refused.Message, StringComparison.Ordinal);
            Assert.Contains($"{second.Settings.Address}", refused.Message, StringComparison.Ordinal);
        }

        var report = await last.ReportAsync(Token);
        Assert.Equal("Active", report.View[dead]); // without a majority its death was not written, so Orleans does not know it
        Assert.Equal(report.Silo, await CallHereAsync(last, report.Silo));

        cluster.StartAgain(second);
        await cluster.AwaitAsync(report => report.Active == 2 && report.View[dead] == "Dead");
        Assert.True(await last.AskAsync<bool>(Verb.Write, Token));
        Assert.True(await last.AskAsync<int>(Verb.Read, Token) > version);
    }

    [Fact]
    [Full]
    public async Task Ten_silo_processes_start_at_once()
    {
        const int Many = 10;
        await using var cluster = await ProcessCluster.StartAsync(Many);
        var seats = await Task.WhenAll(cluster.Silos.Select(static silo => silo.ReportAsync(Token)));
        Assert.Equal(5, seats.Count(static report => report.HasSeat));
    }

    private static async Task<SiloProcess> FindAsync(ProcessCluster cluster, Role role)
    {
        while (true)
        {
            foreach (var silo in cluster.Silos)
            {
                await silo.AskAsync<int>(Verb.Read, Token); // the coordinator serves it
                var report = await silo.ReportAsync(Token);
                if (role == (report.IsInCharge ? Role.InCharge : report.HasSeat ? Role.WithSeat : Role.WithoutSeat))
                {
                    return silo;
                }
            }
        }
    }

    /// <summary>Calls grains until one is placed on this silo. Calls to a dead silo fail until its death is known.</summary>
    private static async Task<string> CallHereAsync(SiloProcess silo, string address)
    {
        var failed = 0;
        for (var key = 0; ; key++)
        {
            try
            {
                if (await silo.AskAsync<string>(Verb.Call, Token, $"{key}") == address)
                {
                    TestContext.Current.SendDiagnosticMessage($"{failed} calls failed, to a silo that was dead and not yet known to be");
                    return address;
                }
            }
            catch (InvalidOperationException) when (!silo.Process.HasExited)
            {
                failed++;
            }
        }
    }

    private enum Role
    {
        InCharge,
        WithSeat,
        WithoutSeat,
    }
}
