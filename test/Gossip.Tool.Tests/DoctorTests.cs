using System.Globalization;
using System.Text.RegularExpressions;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tool.Tests;

public sealed class DoctorTests(ToolCluster cluster) : IClassFixture<ToolCluster>
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Cluster_that_works_has_no_problem()
    {
        var result = await cluster.RunAsync("doctor");

        Assert.True(result.ExitCode == ExitCode.Success, result.ToString());
        Assert.Contains($"{cluster.Seed} answers", result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Wrong_name_and_missing_seeds_are_named()
    {
        var wrong = await new ToolRun(["doctor", "--cluster", "another", "--seed", cluster.Seed]).EndAsync();
        var alone = await new ToolRun(["doctor"]).EndAsync();
        var option = await new ToolRun(["doctor", "--option", "MaxMembers=1"]).EndAsync();

        Assert.Equal((ExitCode.Failed, ExitCode.Failed, ExitCode.Usage), (wrong.ExitCode, alone.ExitCode, option.ExitCode));
        Assert.Contains("Give both the same ClusterName", wrong.Output, StringComparison.Ordinal);
        Assert.Contains("No seed is configured", alone.Output, StringComparison.Ordinal);
        Assert.Contains("--seed 127.0.0.1:11511", alone.Output, StringComparison.Ordinal);
        Assert.Contains("PROBLEM  options: MaxMembers is 1", option.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Seeds_of_a_file_are_tried()
    {
        var file = Path.GetTempFileName();
        string[] arguments = ["doctor", "--cluster", cluster.Name, "--option", $"SeedsFile={file}"];
        try
        {
            await File.WriteAllTextAsync(file, $"{cluster.Seed} # the first node", Token);
            var found = await new ToolRun(arguments).EndAsync();
            Assert.True(found.ExitCode == ExitCode.Success, found.ToString());
            Assert.Contains($"{cluster.Seed} answers", found.Output, StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(file);
        }

        var absent = await new ToolRun(arguments).EndAsync();
        Assert.Equal(ExitCode.Failed, absent.ExitCode);
        Assert.Contains("the file does not exist", absent.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(5, "s ahead of")]
    [InlineData(-5, "s behind")]
    public async Task Member_with_a_wrong_clock_is_named(int seconds, string direction)
    {
        var start = TimeProvider.System.GetTimestamp();
        var wrong = await FindProblemAsync(static _ => { }, new ShiftedTime(TimeSpan.FromSeconds(seconds)));

        var named = Regex.Match(wrong, $@"Its clock is (\d\.\d) {direction}");
        Assert.True(named.Success, wrong);
        var uncertainty = TimeProvider.System.GetElapsedTime(start).TotalSeconds + 0.1; // the time of the request, and rounding
        Assert.InRange(double.Parse(named.Groups[1].Value, CultureInfo.InvariantCulture), Math.Abs(seconds) - uncertainty, Math.Abs(seconds) + 0.1);
        Assert.Contains("Synchronise both with NTP", wrong, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Wrong_keys_are_named()
    {
        Assert.Contains("Compare EncryptionKeys", await FindProblemAsync(static options => options.EncryptionKeys.Add(GossipKeys.Generate())), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Incompatible_version_is_named()
    {
        Assert.Contains("Check the library's version", await FindProblemAsync(static options => options.Versions = new ProtocolVersions(200, 201)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Closed_port_is_named()
    {
        var stopped = await GossipNode.StartAsync(new GossipOptions { ClusterName = "doctor", BindAddress = "127.0.0.1:0" }, cancellationToken: Token).InTime();
        var address = stopped.View.Local.Address;
        await stopped.DisposeAsync();
        var result = await new ToolRun(["doctor", "--cluster", "doctor", "--seed", $"{address}"]).EndAsync();

        Assert.Equal(ExitCode.Failed, result.ExitCode);
        Assert.Contains($"PROBLEM  seed: Cannot join through {address}", result.Output, StringComparison.Ordinal);
        Assert.Contains("no process accepts TCP connections there", result.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(3, false, true)]
    [InlineData(2, false, false)] // lost by chance
    [InlineData(3, true, false)] // TCP fails too
    public void Member_that_answers_over_TCP_only_is_named(int lost, bool streamFails, bool expected)
    {
        var now = DateTimeOffset.UnixEpoch.AddHours(1);
        var kinds = Enumerable.Repeat(EvidenceKind.DirectProbeTimedOut, lost).Concat(streamFails ? [EvidenceKind.StreamProbeTimedOut] : []);
        var explanation = new Explanation(cluster.First.View.Local, now, [.. kinds.Select(kind => new Evidence(now, kind, cluster.Second.Id))], [], null);

        Assert.Equal(expected, DoctorVerb.FindDatagramProblem(explanation, now)?.Contains("UDP", StringComparison.Ordinal) == true);
        Assert.Null(DoctorVerb.FindDatagramProblem(explanation, now.AddHours(1)));
    }

    /// <summary>Runs the doctor with a node as seed, and returns the only problem that it finds.</summary>
    private static async Task<string> FindProblemAsync(Action<GossipOptions> configure, TimeProvider? time = null)
    {
        var options = new GossipOptions { ClusterName = "doctor", BindAddress = "127.0.0.1:0" };
        configure(options);
        await using var node = await GossipNode.StartAsync(options, timeProvider: time, cancellationToken: Token).InTime();
        var result = await new ToolRun(["doctor", "--cluster", "doctor", "--seed", $"{node.View.Local.Address}"]).EndAsync();

        Assert.Equal(ExitCode.Failed, result.ExitCode);
        return Assert.Single(result.Output.Split(Environment.NewLine), static line => line.StartsWith("PROBLEM", StringComparison.Ordinal));
    }

    /// <summary>A clock that is wrong by a constant time.</summary>
    private sealed class ShiftedTime(TimeSpan shift) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + shift;
    }
}
