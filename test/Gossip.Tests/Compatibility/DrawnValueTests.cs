using System.Diagnostics;
using System.Text.Json;
using Gossip.SiloProgram.Values;
using Samples;
using Xunit;
using static Gossip.SiloProgram.Values.ValueVerb;

namespace Gossip.Tests.Compatibility;

/// <summary>
/// Silos of several versions take turns on one data directory. Seeds draw the types and values that they store. Each wrote other layouts.
/// The directory that 0.5, 0.6 and 0.12 have left is a stored file, so a seed must always draw the same value.
/// </summary>
[Long]
public sealed class DrawnValueTests : IDisposable
{
    private const string Of05 = "by 0.5";
    private const string Of06 = "by 0.6";
    private const string Of06Again = "by 0.6, and again today";
    private const string Of012 = "by 0.12";
    private const string OfRelease = "by the last release";
    private const string OfToday = "today";
    private const int FirstSeed = 1;
    private const int Seeds = 300;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-values-");
    private readonly int[] _ports = FreePorts.Find(3);

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [FullData(false)]
    [FullData(true)]
    public async Task Grains_return_what_each_version_has_stored(bool isHalfFull)
    {
        var release = await ReleasedSource.BuildAsync(ReleasedSource.Last, "Gossip.SiloProgram");
        var today = BuiltProgram.OfSilos;
        ValueOrder[] fill = isHalfFull ? [new(FillHalf, "filler")] : [];
        var readAll = Array.ConvertAll([Of05, Of06, Of06Again, Of012, OfRelease, OfToday], static shelf => new ValueOrder(Read, shelf));

        var by06 = Unpack(isHalfFull ? "values-half-full.txt" : "values.txt");
        await RunAsync(release, [.. fill, new(Write, OfRelease)]);
        var byToday = await RunAsync(today, [.. fill, new(Write, OfToday), new(WriteAgain, Of06Again), .. readAll]);
        var byRelease = await RunAsync(release, readAll);

        var drawn = byToday[OfToday].Select(static each => each.Drawn);
        List<string> faults = [];
        foreach (var (reader, readings) in new[] { ("the last release", byRelease), ("today", byToday) })
        {
            foreach (var shelf in new[] { Of05, Of012 })
            {
                faults.AddRange(Compare(reader, readings[shelf], drawn));
            }

            foreach (var shelf in new[] { OfRelease, OfToday })
            {
                faults.AddRange(Compare(reader, AsStored(readings[shelf]), drawn.Select(ValueText.AsStored)));
            }

            // What 0.6 has left out of a value is lost, so the control is its own reading.
            faults.AddRange(Compare(reader, readings[Of06], Returned(by06[Of06]), mayMendFailure: true));
        }

        faults.AddRange(Compare("today", AsStored(byToday[Of06Again]), Returned(AsStored(by06[Of06])), mayMendFailure: true));

        Assert.True(faults.Count == 0, $"{faults.Count} readings differ.\n{string.Join('\n', faults.Take(30))}");
    }

    private static IEnumerable<ValueReading> AsStored(IEnumerable<ValueReading> readings) =>
        readings.Select(static each => each with { Returned = ValueText.AsStored(each.Returned) });

    private static IEnumerable<string> Returned(IEnumerable<ValueReading> readings) => readings.Select(static each => each.Returned);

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

    private static ILookup<string, ValueReading> ParseReadings(string lines) => lines.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        .Select(static line => JsonSerializer.Deserialize<ValueReading>(line)!)
        .ToLookup(static reading => reading.Shelf, StringComparer.Ordinal);

    /// <summary>Fills the data directory, and returns how 0.6 has read its own values.</summary>
    private ILookup<string, ValueReading> Unpack(string name)
    {
        PackedDirectory.Unpack(name, _directory);
        return ParseReadings(File.ReadAllText(Path.Combine(_directory.FullName, "readings")));
    }

    private async Task<ILookup<string, ValueReading>> RunAsync(string program, ValueOrder[] orders)
    {
        var arguments = JsonSerializer.Serialize(new ValuesProtocol(_directory.FullName, _ports, FirstSeed, Seeds, orders));
        var start = new ProcessStartInfo("dotnet", [program, ValuesProtocol.Application, arguments]) { Environment = { ["TZ"] = "UTC" } };
        var (exitCode, output, errors) = await TestProcess.RunAsync(start, patience: TimeSpan.FromMinutes(10));
        Assert.True(exitCode == 0, $"{program}: {errors}");
        return ParseReadings(output);
    }
}
