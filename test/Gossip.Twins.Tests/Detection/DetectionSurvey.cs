using Gossip.Tests;
using Xunit;

namespace Gossip.Twins.Tests;

/// <summary>
/// Measures what each <see cref="DetectionSetup"/> gains and costs, on equal clusters of three silos and five clients. It prints the figures of
/// bench/README.md. <c>GOSSIP_SURVEY</c> chooses the rows, such as <c>Alone,3s Beside,defaults</c>.
/// </summary>
[Long]
public sealed class DetectionSurvey
{
    private const string AllRows = """
        Alone,defaults Beside,defaults Alone,switch Beside,switch
        Alone,1s Alone,3s Beside,3s Alone,5s
        """;

    /// <summary>Outlasts Orleans' minute. A silo that survives this long is reported with that time.</summary>
    private const int LongestFault = 80;

    /// <summary>Orleans' timeout of a call, after which no call from before the recovery is open.</summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(31);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact(Explicit = true)]
    public async Task Each_setup_heals_a_lost_machine()
    {
        var rows = (Environment.GetEnvironmentVariable("GOSSIP_SURVEY") ?? AllRows).Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);
        var options = new ParallelOptions { MaxDegreeOfParallelism = 3 * Environment.ProcessorCount, CancellationToken = Token };
        await Parallel.ForEachAsync(rows.Index(), options, static async (row, _) => await MeasureAsync(row.Index, row.Item));
    }

    private static async Task MeasureAsync(int index, string row)
    {
        var parts = row.Split(',');
        var scene = new TwinScene(Enum.Parse<Way>(parts[0]), Silos: 3, NetworkKind.Plain, []) { Detection = DetectionSetup.Parse(parts[1]) };
        await using var site = new DetectionSite($"{index + 1}-{row}", scene);
        await site.StartAsync();
        site.Print($"survives a pause of {await FindLongestAsync(site, FaultKind.Pause)} s");
        site.Print($"survives a partition of {await FindLongestAsync(site, FaultKind.Cut)} s");

        await site.BeginRoundAsync();
        var victim = site.Cluster.Silos[0];
        await site.GiveGrainsToAsync(victim);
        await Task.Delay(CallTimeout, Token);
        var before = CountFailedCalls(site);
        var healing = await site.LoseAsync(victim);
        await Task.Delay(CallTimeout, Token);
        site.Print($"a lost machine: {healing}, {CountFailedCalls(site) - before} calls of clients failed");
    }

    private static int CountFailedCalls(DetectionSite site) => site.Cluster.Clients.Status!.Traffic.Sum(static traffic => traffic.FailedCalls);

    /// <summary>Finds the time until the silo is declared dead, and shortens the fault from there until a silo survives it.</summary>
    private static async Task<int> FindLongestAsync(DetectionSite site, FaultKind kind)
    {
        var seconds = (int)await MeasureDeathAsync(site, kind);
        while (seconds is > 0 and < LongestFault)
        {
            var victim = site.Cluster.Silos[0];
            if (await site.SurvivesAsync(kind, seconds, victim))
            {
                break;
            }

            await RestartAsync(site, victim);
            seconds -= Math.Max(1, seconds / 10);
        }

        return seconds;
    }

    private static async Task<double> MeasureDeathAsync(DetectionSite site, FaultKind kind)
    {
        var victim = site.Cluster.Silos[0];
        var start = Protocol.Now;
        if (kind == FaultKind.Pause)
        {
            victim.Process.Signal("STOP");
        }
        else
        {
            await Firewall.IsolateAsync(site.Cluster.Network.Router, victim.Machine);
        }

        await Recovery.WaitAsync(() => site.IsDeclaredDead(victim) || (Protocol.Now - start).TotalSeconds > LongestFault ? null : "not dead");
        var seconds = (Protocol.Now - start).TotalSeconds;
        await victim.EndAsync("KILL");
        await Firewall.EndIsolationAsync(site.Cluster.Network.Router);
        await RestartAsync(site, victim);
        return seconds;
    }

    private static async Task RestartAsync(DetectionSite site, AppProcess silo)
    {
        silo.Retire();
        await silo.EndAsync("KILL");
        await site.Cluster.StartAsync(Role.Silo, silo.Machine);
        await Recovery.WaitForViewsAsync(site.Cluster);
    }
}
