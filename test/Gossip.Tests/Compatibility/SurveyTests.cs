using System.Diagnostics;
using System.Text.Json;
using Gossip.SiloProgram.Survey;
using Samples;
using Xunit;

namespace Gossip.Tests.Compatibility;

/// <summary>
/// Silos of 0.13 and 0.14 have stored classes in the shapes of applications. <c>survey.txt</c> is their directory, and how each has read its own.
/// </summary>
[Long]
public sealed class SurveyTests : IDisposable
{
    private const string Today = "today";

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-survey-");
    private readonly int[] _ports = FreePorts.Find(3);

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task What_the_releases_have_stored_loads_as_well_as_it_did_there()
    {
        PackedDirectory.Unpack("survey.txt", _directory);
        var then = Parse(await File.ReadAllTextAsync(Path.Combine(_directory.FullName, "readings"), TestContext.Current.CancellationToken));

        var now = await RunAsync(BuiltProgram.OfSilos, writes: null, reads: ["0.13", "0.14"]);

        Assert.InRange(then.Count(static reading => reading.Outcome == SurveyOutcome.Equal), then.Count / 2, then.Count);
        Assert.Empty(FindWorse(then, now));
    }

    [Fact]
    public async Task Last_release_reads_what_we_store()
    {
        var release = await ReleasedSource.BuildAsync(ReleasedSource.Last, "Gossip.SiloProgram");
        var ours = await RunAsync(BuiltProgram.OfSilos, Today, [Today]);

        var theirs = await RunAsync(release, writes: null, [Today]);

        // It has refused to write these. It reads them as Orleans' other providers do, whose reader takes the text for a time.
        string[] changed = ["offset-as-object", "typed-date-as-object"];
        var worse = FindWorse(ours, theirs).Where(reading => !(reading is { Way: "state", Outcome: SurveyOutcome.Changed } && changed.Contains(reading.Name)));
        Assert.Empty(worse);
    }

    private static List<SurveyReading> Parse(string lines) =>
        [.. lines.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => JsonSerializer.Deserialize<SurveyReading>(line)!)];

    private static IEnumerable<SurveyReading> FindWorse(List<SurveyReading> control, List<SurveyReading> readings)
    {
        var outcomes = control.ToDictionary(static each => (each.Shelf, each.Way, each.Name), static each => each.Outcome);
        Assert.Equal(outcomes.Count, readings.Count);
        return readings.Where(each => each.Outcome < outcomes[(each.Shelf, each.Way, each.Name)]);
    }

    private async Task<List<SurveyReading>> RunAsync(string program, string? writes, string[] reads)
    {
        var arguments = JsonSerializer.Serialize(new SurveyProtocol(_directory.FullName, _ports, writes, reads));
        var start = new ProcessStartInfo("dotnet", [program, SurveyProtocol.Application, arguments]) { Environment = { ["TZ"] = "UTC" } };
        var (exitCode, output, errors) = await TestProcess.RunAsync(start, patience: TimeSpan.FromMinutes(5));
        Assert.True(exitCode == 0, $"{program}: {errors}");
        return Parse(output);
    }
}
