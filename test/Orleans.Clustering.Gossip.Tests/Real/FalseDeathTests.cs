using System.Globalization;
using Gossip.Bench.Machine;
using Gossip.Tests;
using Gossip.Tests.Samples;
using Orleans.Bench.Silos;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>
/// Tests silos that run but do not answer, because they are paused, starved of processor time, or cut off for up to 5 s. None may be declared dead.
/// Nor may one that pauses for 12 s. All options have their defaults. <c>GOSSIP_FALSE_DEATHS</c> sets the number of runs, such as 100, or the first and the
/// last one, such as 50-99.
/// </summary>
[Collection(SamplesAlone.Name)]
[Long]
public sealed class FalseDeathTests
{
    private const string Option = "GOSSIP_FALSE_DEATHS";
    private const string UsualRuns = "6";
    private const int Silos = 4;

    /// <summary>The index of the silo that can be cut off. It is a seed, and so a voter.</summary>
    private const int Remote = 2;

    /// <summary>How long a silo's thread pool is blocked, and another silo is paused. That outlasts gossip's suspicion and <c>ReportDeathsAfter</c>.</summary>
    private const int LongSeconds = 12;

    private const double ShortestSeconds = 1;
    private const double LongestSeconds = 5;

    /// <summary>A starved silo runs for a tenth of the time.</summary>
    private static readonly (TimeSpan Waits, TimeSpan Runs) Starved = (TimeSpan.FromMilliseconds(450), TimeSpan.FromMilliseconds(50));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Paused_starved_and_cut_off_silos_are_never_declared_dead()
    {
        await using var network = await SeverableNetwork.TryCreateAsync();
        Skipping.Unless(network is not null, "Network namespaces are needed: Linux, root and the package iproute2.");
        await using var cluster = await ProcessCluster.StartAsync(Silos, configure: settings => Place(settings, network!));
        var (first, last) = Runs();
        for (var seed = first; seed <= last; seed++)
        {
            var random = new Random(seed);
            var time = TimeSpan.FromSeconds(ShortestSeconds + (random.NextDouble() * (LongestSeconds - ShortestSeconds)));
            var victim = cluster.Silos[random.Next(Silos)];
            var trouble = (seed % 3) switch
            {
                0 => PauseAsync(victim, time),
                1 => StarveAsync(victim, time),
                _ => CutAsync(network!, time),
            };
            await trouble;
            await cluster.AwaitAsync(report => Lives(report, seed) && report is { Active: Silos, Acceptors: 3, Diagnosis: "" });
        }

        await cluster.Silos[0].AskAsync<bool>(Verb.Block, Token, $"{LongSeconds}");
        await PauseAsync(cluster.Silos[1], TimeSpan.FromSeconds(LongSeconds));
        await cluster.AwaitAsync(report => Lives(report, last + 1) && report is { Active: Silos, Acceptors: 3, Diagnosis: "" });

        // The same silos still detect a real death.
        await cluster.KillAsync(cluster.Silos[0]);
    }

    private static (int First, int Last) Runs()
    {
        var numbers = (Environment.GetEnvironmentVariable(Option) ?? UsualRuns).Split('-').Select(static text => int.Parse(text, CultureInfo.InvariantCulture)).ToArray();
        return numbers is [var first, var last] ? (first, last) : (0, numbers[0] - 1);
    }

    /// <summary>Puts the silo with the index <see cref="Remote"/> on the other side of the network.</summary>
    private static SiloSettings Place(SiloSettings settings, SeverableNetwork network)
    {
        var site = settings.Address == settings.Seeds[Remote] ? network.Right : network.Left;
        return settings with
        {
            Network = site.Namespace,
            Address = At(settings.Address, site),
            Seeds = [.. settings.Seeds.Select((seed, i) => At(seed, i == Remote ? network.Right : network.Left))],
        };

        static string At(string address, SeverableNetwork.Site site) => address.Replace("127.0.0.1", site.Address, StringComparison.Ordinal);
    }

    private static bool Lives(SiloReport report, int seed)
    {
        Assert.False(report.View.ContainsValue("Dead"), $"Run {seed}: {report}");
        return true;
    }

    private static async Task PauseAsync(SiloProcess silo, TimeSpan time)
    {
        await silo.SignalAsync("STOP");
        await Task.Delay(time, Token);
        await silo.SignalAsync("CONT");
    }

    private static async Task StarveAsync(SiloProcess silo, TimeSpan time)
    {
        for (var rest = time; rest > TimeSpan.Zero; rest -= Starved.Waits + Starved.Runs)
        {
            await PauseAsync(silo, Starved.Waits);
            await Task.Delay(Starved.Runs, Token);
        }
    }

    private static async Task CutAsync(SeverableNetwork network, TimeSpan time)
    {
        Assert.True(await network.CutAsync());
        await Task.Delay(time, Token);
        Assert.True(await network.HealAsync());
    }
}
