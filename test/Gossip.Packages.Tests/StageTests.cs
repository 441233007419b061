using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Gossip.Tests;
using Xunit;

namespace Gossip.Packages.Tests;

/// <summary>Asks each built test project which tests the filters of <c>.ci/run full</c> select.</summary>
[Long]
public sealed partial class StageTests
{
    /// <summary><c>dotnet test</c> leaves these projects out, unless long tests are wanted.</summary>
    private static readonly string[] OnlyLong = ["Gossip.Containers.Tests", "Gossip.Packages.Tests", "Gossip.Twins.Tests"];

    public static TheoryData<string> Projects =>
        [.. Directory.GetDirectories(Path.Combine(Build.Checkout, "test"), "*.Tests").Select(static folder => Path.GetFileName(folder))];

    private static string Stages => Read(".ci", "stages");

    [Theory]
    [MemberData(nameof(Projects))]
    public async Task Each_test_belongs_to_a_stage(string project)
    {
        var rows = ReadRows().Where(row => row.Project == project).Select(static row => row.Filter).ToList();
        var all = await ListAsync(project, []);
        var inRows = rows.Count == 0 ? [] : await ListAsync(project, rows);
        var inCommands = OnlyLong.Contains(project) ? [] : await ListAsync(project, ReadFiltersOfCommands());

        // `dotnet test` lists explicit and long tests, but does not run them.
        var selected = inRows.Concat(inCommands.Where(static test => test.RunsByDefault));
        var forgotten = all.Select(static test => test.Name).Except(selected.Select(static test => test.Name)).ToList();

        Assert.NotEmpty(all);
        Assert.True(forgotten.Count == 0, $"No stage runs these tests. Mark them, or add a row to .ci/tests:\n{string.Join('\n', forgotten)}");
    }

    [Fact]
    public void Each_row_is_run_by_a_stage_and_each_stage_is_played()
    {
        var called = RowCall().Matches(Stages).Select(static match => match.Groups["name"].Value);
        var listed = NamesIn(StageList());

        Assert.Empty(ReadRows().Select(static row => row.Name).Except(called));
        Assert.Equal(NamesIn(StageFunction()).Except(["engine", "programs", "tools"]), listed);
        Assert.Empty(listed.Except(NamesIn(PlayedStages())));
    }

    private static List<string> NamesIn(Regex lines) =>
        [.. lines.Matches(Stages).SelectMany(static match => match.Groups["names"].Value.Trim().Split(' ')).Order(StringComparer.Ordinal)];

    private static IEnumerable<(string Name, string Project, string Filter)> ReadRows() =>
        from line in Read(".ci", "tests").Split('\n')
        let cells = line.Split(' ', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        where cells.Length > 0 && cells[0] != "#"
        select (cells[0], cells[1], cells[2]);

    /// <summary>Reads the filters of the stages <c>unit</c> and <c>sockets</c>.</summary>
    private static List<string> ReadFiltersOfCommands() =>
    [
        XDocument.Parse(Read("test", "Directory.Build.targets")).Descendants("VSTestTestCaseFilter").Single().Value,
        CommandFilter().Matches(Stages).Single().Groups["filter"].Value,
    ];

    /// <summary>Lists the tests that any of the filters selects, or all tests if there is no filter.</summary>
    private static async Task<List<ListedTest>> ListAsync(string project, List<string> filters)
    {
        var assembly = Path.Combine(Build.Checkout, "test", project, "bin", "Debug", "net11.0", $"{project}.dll");
        string[] filter = filters.Count == 0 ? [] : ["-filterVSTest", string.Join('|', filters.Select(static each => $"({each})"))];
        var start = new ProcessStartInfo("dotnet", ["exec", assembly, "-noLogo", "-noColor", "-preEnumerateTheories", "-list", "full/json", .. filter]);

        var (exitCode, output, errors) = await TestProcess.RunAsync(start, patience: TimeSpan.FromMinutes(10));

        Assert.True(exitCode == 0, output + errors);
        return JsonSerializer.Deserialize<List<ListedTest>>(output)!;
    }

    private static string Read(params string[] path) => File.ReadAllText(Path.Combine([Build.Checkout, .. path]));

    [GeneratedRegex(@"dotnet test .*--filter '(?<filter>[^']+)'")]
    private static partial Regex CommandFilter();

    [GeneratedRegex(@"\b(?:run_tests|run_container_tests|simulate) (?<name>[a-z]+)")]
    private static partial Regex RowCall();

    [GeneratedRegex(@"^\w+_stages='(?<names>.+)'", RegexOptions.Multiline)]
    private static partial Regex StageList();

    [GeneratedRegex(@"^stage_(?<names>[a-z]+)\(\)", RegexOptions.Multiline)]
    private static partial Regex StageFunction();

    [GeneratedRegex(@"^  play (?<names>[a-z ]+)", RegexOptions.Multiline)]
    private static partial Regex PlayedStages();

    private sealed record ListedTest(string DisplayName, bool Explicit, Dictionary<string, string[]>? Traits)
    {
        public string Name => DisplayName;

        public bool RunsByDefault => !Explicit && Traits?.GetValueOrDefault("Category")?.Contains("Long") != true;
    }
}
