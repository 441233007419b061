using System.Globalization;
using Orleans.Bench.Silos;

namespace Orleans.Bench;

/// <summary>Measures the time from a kill until all other silos see the killed one as dead.</summary>
internal static class Deaths
{
    private const int Silos = 4;
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(2);

    public static async Task<int> MeasureAsync(int kills, CancellationToken cancellationToken)
    {
        var times = new List<double>();
        await using var group = await Group.StartAsync(cancellationToken);
        for (var i = 0; i < kills; i++)
        {
            times.Add(await group.KillAsync(i % Silos, cancellationToken));
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"kill {i + 1}: {times[^1]:0.00} s"));
        }

        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{Silos} silos, one killed, until all others see it as Dead, median (worst) of {kills}: {Median(times):0.00} ({times.Max():0.00}) s"));
        return 0;
    }

    public static double Median(List<double> samples)
    {
        double[] sorted = [.. samples.Order()];
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }

    /// <summary>Silos that keep running, except for the one that is killed and started again.</summary>
    private sealed class Group(SiloProcess[] silos) : IAsyncDisposable
    {
        public static async Task<Group> StartAsync(CancellationToken cancellationToken)
        {
            var group = new Group([.. SiloGroup.Settings(Silos).Select(settings => SiloProcess.Start(settings))]);
            await group.SettleAsync(cancellationToken);
            return group;
        }

        public async Task<double> KillAsync(int index, CancellationToken cancellationToken)
        {
            var victim = silos[index];
            var address = (await victim.ReportAsync(cancellationToken)).Silo;
            await Task.Delay(Rest + (TimeSpan.FromSeconds(1) * Random.Shared.NextDouble()), cancellationToken); // at a random phase of the probe period
            var start = DateTimeOffset.UtcNow;
            await victim.KillAsync();
            var times = await Task.WhenAll(silos.Where(silo => silo != victim).Select(silo => silo.WhenDeadAsync(address, cancellationToken)));
            await victim.DisposeAsync();
            silos[index] = SiloProcess.Start(victim.Settings);
            await SettleAsync(cancellationToken);
            return (times.Max() - start).TotalSeconds;
        }

        public async ValueTask DisposeAsync() => await Task.WhenAll(silos.Select(static silo => silo.DisposeAsync().AsTask()));

        private Task<SiloReport[]> SettleAsync(CancellationToken cancellationToken) =>
            Task.WhenAll(silos.Select(silo => silo.WhenAsync(static report => report is { Active: Silos, Acceptors: 3, Diagnosis: "" }, cancellationToken)));
    }
}
