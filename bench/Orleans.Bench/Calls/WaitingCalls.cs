using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Bench.Messages;
using Orleans.Bench.Silos;

namespace Orleans.Bench.Calls;

/// <summary>What one waiting call costs its sender.</summary>
internal sealed record WaitingCost(double Microseconds, double Bytes);

/// <summary>Measures the time and the memory of each message that waits for a paused silo, beside calls of a grain service. Needs Linux or macOS.</summary>
internal static class WaitingCalls
{
    private const long HeapLimit = 512L << 20;
    private const int KeyBytes = 32;

    private static readonly int[] Counts = [10_000, 100_000];

    public static async Task<int> MeasureAsync(int runs, CancellationToken cancellationToken)
    {
        // For the silos' processes. Without tiers, the compiler's later work does not count against the smaller number.
        Environment.SetEnvironmentVariable("DOTNET_GCHeapHardLimit", HeapLimit.ToString("x", CultureInfo.InvariantCulture));
        Environment.SetEnvironmentVariable("DOTNET_TieredCompilation", "0");
        foreach (var count in Counts)
        {
            List<WaitingCost> ours = [], theirs = [];
            for (var run = 0; run < runs; run++)
            {
                ours.Add(await RunAsync(Verb.PileUpMessages, count, cancellationToken));
                theirs.Add(await RunAsync(Verb.PileUpCalls, count, cancellationToken));
            }

            Print(count, "µs of processor time", ours, theirs, static cost => cost.Microseconds);
            Print(count, "bytes", ours, theirs, static cost => cost.Bytes);
        }

        return 0;
    }

    public static Task<WaitingCost> PileUpMessagesAsync(IServiceProvider services, int count)
    {
        var messaging = services.GetRequiredService<IGossipMessaging>();
        return PileUpAsync(count, message => messaging.SendAsync(Target.Tag(PriceSender.Tag), message).AsTask());
    }

    public static Task<WaitingCost> PileUpCallsAsync(IServiceProvider services, int count)
    {
        var own = services.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        var other = services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot.Members.Keys.Single(silo => !silo.Equals(own));
        var service = new PriceServices(services).Of(other);
        return PileUpAsync(count, message => service.HandleAsync(message).AsTask());
    }

    private static async Task<WaitingCost> PileUpAsync(int count, Func<PriceChanged, Task> call)
    {
        var calls = new Task[count];
        var bytesBefore = GC.GetTotalMemory(forceFullCollection: true);
        var timeBefore = Environment.CpuUsage.TotalTime;
        for (var i = 0; i < count; i++)
        {
            calls[i] = call(new PriceChanged("espresso-beans-1kg", i));
        }

        await Task.Delay(100); // other threads write the calls
        var time = Environment.CpuUsage.TotalTime - timeBefore;
        var bytes = GC.GetTotalMemory(forceFullCollection: true) - bytesBefore;
        var ended = calls.Count(static each => each.IsCompleted);
        return ended == 0 ? new(time.TotalMicroseconds / count, (double)bytes / count) : throw new InvalidOperationException($"{ended} calls did not wait.");
    }

    private static async Task<WaitingCost> RunAsync(string verb, int count, CancellationToken cancellationToken)
    {
        var key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(KeyBytes));
        var settings = Array.ConvertAll(SiloGroup.Settings(2), silo => silo with { Key = key, MissedProbes = 1000 });
        await using var sender = SiloProcess.Start(settings[0]);
        await using var paused = SiloProcess.Start(settings[1]);
        try
        {
            await paused.WhenAsync(static report => report.Active == 2, cancellationToken);
            await sender.WhenAsync(static report => report.Active == 2, cancellationToken);
            var warmUp = new Round(verb == Verb.PileUpMessages ? Side.Gossip : Side.GrainService, Shape.Single, TimeSpan.FromSeconds(3));
            await sender.AskAsync<long>(Verb.Send, cancellationToken, JsonSerializer.Serialize(warmUp));
            await paused.SignalAsync("STOP");
            return await sender.AskAsync<WaitingCost>(verb, cancellationToken, count.ToString(CultureInfo.InvariantCulture));
        }
        finally
        {
            await Task.WhenAll(sender.KillAsync(), paused.KillAsync());
        }
    }

    private static void Print(int count, string unit, List<WaitingCost> ours, List<WaitingCost> theirs, Func<WaitingCost, double> read)
    {
        var message = ours.Select(read).Order().ElementAt(ours.Count / 2);
        var call = theirs.Select(read).Order().ElementAt(theirs.Count / 2);
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture, $"{count} wait for a paused silo, {unit} for each: message {message:0.0}, grain service {call:0.0}, ratio {message / call:0.00}"));
    }
}
