using Xunit;

namespace Gossip.Tests.Samples;

/// <summary>Tests the command line of the samples that have several parts. <see cref="SampleOutputTests"/> runs each part.</summary>
[Long]
[Collection(SamplesAlone.Name)]
public sealed class SamplePartTests
{
    private const string Heading = "== ";
    private const int UsageError = 2;

    public static TheoryData<string, string> Parts => new()
    {
        { "Members", "basic, events, groups, health" },
        { "Messages", "sending, targets, requests, middleware, topics, streams" },
        { "Coordination", "leader, locks, store, backup, table" },
    };

    [Fact]
    public async Task Sample_without_an_argument_runs_all_parts()
    {
        var (exitCode, output) = await SampleProcess.RunAsync("Members");
        Assert.True(exitCode == 0, output);
        Assert.Equal(["basic", "events", "groups", "health"], PartsIn(output));
    }

    [Fact]
    public async Task Sample_with_a_name_runs_only_that_part()
    {
        var (exitCode, output) = await SampleProcess.RunAsync("Members", "groups");
        Assert.True(exitCode == 0, output);
        Assert.Equal(["groups"], PartsIn(output));
    }

    [Theory]
    [MemberData(nameof(Parts))]
    public async Task Sample_with_a_wrong_name_lists_its_parts(string sample, string parts)
    {
        var (exitCode, output) = await SampleProcess.RunAsync(sample, "nonsense");
        Assert.True(exitCode == UsageError, output);
        Assert.Contains(parts, output, StringComparison.Ordinal);
    }

    private static IEnumerable<string> PartsIn(string output) => output.Split('\n', StringSplitOptions.TrimEntries)
        .Where(static line => line.StartsWith(Heading, StringComparison.Ordinal))
        .Select(static line => line[Heading.Length..]);
}
