using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Gossip.Tests.Transport;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests.Samples;

[Long]
[Collection(SamplesAlone.Name)]
public sealed partial class NodeTourTests
{
    private const string Sample = "Tour";

    [Fact]
    public async Task Killed_tour_leaves_no_process_behind()
    {
        await using var tour = SampleProcess.Start(Sample);
        await tour.WhenAsync(output => NodeRow().Count(output) == 3);
        var nodes = NodeRow().Matches(tour.Output).Select(row => int.Parse(row.Groups["process"].ValueSpan, CultureInfo.InvariantCulture)).ToArray();
        tour.Kill();
        await Awaiting.UntilAsync(() => !nodes.Any(IsNode));
    }

    [Fact]
    public async Task Prompt_controls_the_nodes_after_the_tour()
    {
        await using var tour = SampleProcess.Start(Sample, "--interactive");
        foreach (var line in new[] { "set colour red", "get colour", "use beta", "request alpha hello there", "nonsense", "exit" })
        {
            await tour.WriteLineAsync(line);
        }

        Assert.True(await tour.WaitForExitAsync() == 0, tour.Output);
        Assert.Contains("✓ discover   ✓ metadata   ✓ route   ✓ broadcast   ✓ request   ✓ kill   ✓ restart   ✓ leave", tour.Output, StringComparison.Ordinal);
        Assert.Contains("red (String)", tour.Output, StringComparison.Ordinal);
        Assert.Contains("'HELLO THERE'", tour.Output, StringComparison.Ordinal);
        Assert.Contains("'nonsense' is no command", tour.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Tour_succeeds_where_refusals_are_slow()
    {
        Skipping.Unless(OperatingSystem.IsLinux(), "Only Linux can imitate the slow refusals of Windows.");
        var script = Path.Combine(RepositoryFile.Folder, ".ci", "slow-refusals");
        var (exitCode, output, errors) = await TestProcess.RunAsync(new ProcessStartInfo("bash", [script, "true"]));
        Skipping.Unless(exitCode == 0, $"Slow refusals need util-linux, iproute2 and nftables, and root. {errors}");

        (exitCode, output, errors) = await TestProcess.RunAsync(new ProcessStartInfo("bash", [script, "dotnet", SampleProcess.PathOf(Sample)]));
        Assert.True(exitCode == 0, output + errors);
    }

    /// <summary>A row of the table with the process of each node.</summary>
    [GeneratedRegex(@"^│ (alpha|beta|gamma) +│ (?<process>\d+) +│", RegexOptions.Multiline)]
    private static partial Regex NodeRow();

    private static bool IsNode(int processId)
    {
        try
        {
            using var process = Process.GetProcessById(processId);
            return !process.HasExited;
        }
        catch (ArgumentException)
        {
            return false;
        }
    }
}
