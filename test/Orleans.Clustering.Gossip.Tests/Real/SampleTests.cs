using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Gossip.Tests;
using Gossip.Tests.Samples;
using Gossip.Tests.Transport;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Runs the Orleans samples as processes. They start whole clusters and have deadlines, so no other tests run beside them.</summary>
[Collection(SamplesAlone.Name)]
[Long]
public sealed partial class SampleTests
{
    private const string Quickstart = "Quickstart";
    private const int UsageError = 2;

    [Fact]
    public async Task Quickstart_succeeds_in_every_step()
    {
        var (exitCode, output) = await SampleProcess.RunAsync(Quickstart);
        Assert.True(exitCode == 0, output);
        Assert.Matches("(?s)✓ discover.*✓ metadata.*✓ route.*✓ kill", output);
        Assert.Equal(["ana", "ben"], Regex.Matches(output, @"\w+(?= received: tea costs 3)").Select(static silo => silo.Value).Order());
    }

    [Fact]
    [Full]
    public async Task Killed_sample_leaves_no_silo_behind()
    {
        await using var tour = SampleProcess.Start(Quickstart);
        await tour.WhenAsync(output => ProcessId().Count(output) == 3);
        var silos = ProcessId().Matches(tour.Output).Select(row => int.Parse(row.Groups["process"].ValueSpan, CultureInfo.InvariantCulture)).ToArray();
        tour.Kill();
        await Awaiting.UntilAsync(() => !silos.Any(IsRunning));
    }

    [Fact]
    [Full]
    public async Task Aspire_sample_runs_silos_and_a_client_by_configuration_alone()
    {
        var (exitCode, output) = await SampleProcess.RunAsync("OrleansAspire");
        Assert.True(exitCode == 0, output);
        Assert.Contains("from silo", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unknown_argument_prints_the_usage()
    {
        var (exitCode, output) = await SampleProcess.RunAsync(Quickstart, "--nonsense");
        Assert.True(exitCode == UsageError, output);
        Assert.Contains("Usage:", output, StringComparison.Ordinal);
    }

    /// <summary>The process of a silo.</summary>
    [GeneratedRegex(@"is process (?<process>\d+)")]
    private static partial Regex ProcessId();

    private static bool IsRunning(int processId)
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
