using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json;
using Orleans.Bench.Messages;
using Orleans.Bench.Silos;

namespace Orleans.Bench.Calls;

/// <summary>Measures a silo that gets one, two and ten times the calls that its handler can finish, beside a grain service that does the same work.</summary>
internal static class OverloadRows
{
    private const long HeapLimit = 512L << 20;
    private const int KeyBytes = 32;

    private static readonly int[] Factors = [1, 2, 10];
    private static readonly TimeSpan HeapPeriod = TimeSpan.FromSeconds(10);

    public static async Task<int> MeasureAsync(CancellationToken cancellationToken)
    {
        Environment.SetEnvironmentVariable("DOTNET_GCHeapHardLimit", HeapLimit.ToString("x", CultureInfo.InvariantCulture)); // for the silos' processes
        Console.WriteLine($"The handler can finish {SlowDatabase.Capacity} calls a second.\n");
        Console.WriteLine("| Load | Side | successes a second | a failure takes, s | a call one timeout later, s | heap of the sender, MB | of the receiver |");
        Console.WriteLine("|---:|---|---:|---:|---:|---:|---:|");
        foreach (var factor in Factors)
        {
            // Both sides mostly wait, so they run at the same time, and meet the same machine.
            var rows = await Task.WhenAll(Enum.GetValues<Side>().Select(side => RunAsync(new SteadyLoad(side, factor), cancellationToken)));
            Array.ForEach(rows, Console.WriteLine);
        }

        return 0;
    }

    private static async Task<string> RunAsync(SteadyLoad load, CancellationToken cancellationToken)
    {
        var key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(KeyBytes));
        var settings = Array.ConvertAll(SiloGroup.Settings(2), silo => silo with { Key = key, IsQuiet = true });
        await using var sender = SiloProcess.Start(settings[0]);
        await using var receiver = SiloProcess.Start(settings[1]);
        try
        {
            await receiver.WhenAsync(static report => report.Active == 2, cancellationToken);
            await sender.WhenAsync(static report => report.Active == 2, cancellationToken);
            var sending = sender.AskAsync<SteadyResult>(Verb.SendSteadily, cancellationToken, JsonSerializer.Serialize(load));
            var heaps = await Task.WhenAll(WatchHeapAsync(sender, sending, cancellationToken), WatchHeapAsync(receiver, sending, cancellationToken));
            var result = await sending;
            return string.Create(
                CultureInfo.InvariantCulture,
                $"| {load.Factor} | {load.Side} | {result.Successes:0} | {result.FailureSeconds:0.000} | {result.LaterSeconds?.ToString("0.0", CultureInfo.InvariantCulture) ?? "fails"} "
                + $"| {heaps[0] >> 20} | {heaps[1] >> 20} |");
        }
        finally
        {
            await Task.WhenAll(sender.KillAsync(), receiver.KillAsync());
        }
    }

    /// <summary>Gets the largest size of a silo's live objects.</summary>
    private static async Task<long> WatchHeapAsync(SiloProcess silo, Task until, CancellationToken cancellationToken)
    {
        var largest = 0L;
        while (!until.IsCompleted)
        {
            largest = Math.Max(largest, await silo.AskAsync<long>(Verb.Heap, cancellationToken));
            await Task.WhenAny(until, Task.Delay(HeapPeriod, cancellationToken));
        }

        return largest;
    }
}
