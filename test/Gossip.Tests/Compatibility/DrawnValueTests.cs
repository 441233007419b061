using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Gossip.SiloProgram.Values;
using Samples;
using Xunit;
using static Gossip.SiloProgram.Values.ValueVerb;

namespace Gossip.Tests.Compatibility;

/// <summary>Silos of this version and of the last two take turns on one data directory. Seeds draw the types and values that they store.</summary>
[Long]
public sealed class DrawnValueTests : IDisposable
{
    private const string Of05 = "by 0.5";
    private const string Of06 = "by 0.6";
    private const string Of06HalfFull = "by 0.6, half full";
    private const string Of06Again = "by 0.6, and again today";
    private const string OfToday = "today";
    private const string OfTodayHalfFull = "today, half full";
    private const string OfTodayWhole = "today, half full, with StoreWholeValues";

    private const int Seeds = 300;

    private static readonly int FirstSeed = int.Parse(Environment.GetEnvironmentVariable("GOSSIP_FIRST_SEED") ?? "1", CultureInfo.InvariantCulture);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-values-");
    private readonly int[] _ports = FreePorts.Find(3);

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    [Full]
    public async Task Grains_of_three_versions_return_what_each_version_has_stored()
    {
        var silo05 = await ReleasedSource.BuildAsync("b48185ed", "Gossip.SiloProgram");
        var silo06 = await ReleasedSource.BuildAsync("5d15f8a9", "Gossip.SiloProgram");
        var today = BuiltProgram.OfSilos;
        var fill = new ValueOrder(FillHalf, "filler");
        string[] shelves = [Of05, Of06, Of06HalfFull, Of06Again, OfToday, OfTodayHalfFull, OfTodayWhole];
        var readAll = Array.ConvertAll(shelves, static shelf => new ValueOrder(Read, shelf));

        await RunAsync(silo06, [new(Write, Of06), new(Write, Of06Again)]);
        await RunAsync(today, [new(Write, OfToday), fill, new(Write, OfTodayHalfFull)]);
        await RunAsync(silo05, [new(Write, Of05)]);
        await RunAsync(today, [fill, new(WriteAgain, Of06Again), new(Write, OfTodayWhole)], storesWholeValues: true);
        var by06 = await RunAsync(silo06, [fill, new(Write, Of06HalfFull), .. readAll]);
        var by05 = await RunAsync(silo05, readAll);
        var byToday = await RunAsync(today, readAll);

        // Versions 0.5 and 0.6 cannot read a value as its base if it has only Orleans' form.
        // So both must return what 0.5 returns for the values that it has stored itself.
        var drawn = byToday[OfToday].Select(static each => each.Drawn);
        var control = Returned(by05[Of05]);
        List<string> faults = [];
        foreach (var (reader, readings, expected) in new[] { ("0.5", by05, control), ("0.6", by06, control), ("today", byToday, drawn) })
        {
            foreach (var shelf in new[] { Of05, OfTodayWhole })
            {
                faults.AddRange(Compare(reader, readings[shelf], expected));
            }

            // What 0.6 has left out of a value is lost, so the control is its own reading.
            faults.AddRange(Compare(reader, readings[Of06Again], Returned(by06[Of06]), mayMendFailure: true));
        }

        foreach (var shelf in new[] { OfToday, OfTodayHalfFull })
        {
            faults.AddRange(Compare("today", byToday[shelf], drawn));
            faults.AddRange(Compare("0.6", by06[shelf], control));
            faults.AddRange(Compare("0.5", by05[shelf], by05[shelf].Zip(control, by05[Of06HalfFull]).Select(ExpectedWithoutSetting)));
        }

        faults.AddRange(Compare("today", byToday[Of06], Returned(by06[Of06]), mayMendFailure: true));
        faults.AddRange(Compare("today", byToday[Of06HalfFull], Returned(by06[Of06HalfFull]), mayMendFailure: true));
        Assert.True(faults.Count == 0, $"{faults.Count} readings differ. GOSSIP_FIRST_SEED chooses the seeds.\n{string.Join('\n', faults.Take(30))}");
    }

    private static IEnumerable<string> Returned(IEnumerable<ValueReading> readings) => readings.Select(static each => each.Returned);

    /// <summary>Without the setting, nothing is kept for 0.5. It must still read a value as well as if 0.6 had put it into a half-full store.</summary>
    private static string ExpectedWithoutSetting((ValueReading Reading, string Control, ValueReading Of06) seed) =>
        seed.Reading.Returned == seed.Control ? seed.Control : seed.Of06.Returned;

    private static IEnumerable<string> Compare(string reader, IEnumerable<ValueReading> readings, IEnumerable<string> expected, bool mayMendFailure = false)
    {
        Assert.Equal(Seeds, readings.Count());
        foreach (var (reading, wanted) in readings.Zip(expected))
        {
            var isMended = mayMendFailure && IsFailure(wanted) && !IsFailure(reading.Returned);
            if (reading.Returned != wanted && !isMended)
            {
                var start = Math.Max(0, wanted.AsSpan().CommonPrefixLength(reading.Returned) - 20);
                yield return $"Seed {reading.Seed}, {reading.Type}, written {reading.Shelf}, read by {reader}: "
                    + $"{Excerpt(reading.Returned, start)} instead of {Excerpt(wanted, start)}";
            }
        }

        static bool IsFailure(string text) => text.EndsWith(nameof(Exception), StringComparison.Ordinal);

        static string Excerpt(string text, int start) => string.Concat(text.Skip(start).Take(80));
    }

    private async Task<ILookup<string, ValueReading>> RunAsync(string program, ValueOrder[] orders, bool storesWholeValues = false)
    {
        var arguments = JsonSerializer.Serialize(new ValuesProtocol(_directory.FullName, _ports, FirstSeed, Seeds, orders, storesWholeValues));
        var start = new ProcessStartInfo("dotnet", [program, ValuesProtocol.Application, arguments]);
        var (exitCode, output, errors) = await TestProcess.RunAsync(start, patience: TimeSpan.FromMinutes(10));
        Assert.True(exitCode == 0, $"{program}: {errors}");
        return output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(static line => JsonSerializer.Deserialize<ValueReading>(line)!)
            .ToLookup(static reading => reading.Shelf, StringComparer.Ordinal);
    }
}
