using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Gossip.Paxos;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tool.Tests;

[Real]
public sealed class DoctorTests(ToolCluster cluster) : IClassFixture<ToolCluster>
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true, "pause")]
    [InlineData(false, "faster or less busy disk")]
    public void Single_slow_flush_is_only_a_note(bool isSingle, string advice)
    {
        var finding = MemberCheck.FindSlowDisk("ana", new NodeActivity { SlowFlush = TimeSpan.FromSeconds(1.5), IsSlowFlushSingle = isSingle })!;

        Assert.Equal(isSingle ? Severity.Note : Severity.Problem, finding.Verdict);
        Assert.Contains(advice, finding.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cluster_that_works_has_no_problem()
    {
        await cluster.First.Store.SetAsync("used", "yes", cancellationToken: Token);
        var result = await cluster.RunAsync("doctor", "--timeout", "1m");

        Assert.True(result.ExitCode == ExitCode.Success, result.ToString());
        Assert.Contains($"{cluster.Seed} answers", result.Output, StringComparison.Ordinal);
        Assert.Contains("ok       table: All voters", result.Output, StringComparison.Ordinal);
        Assert.Contains("ok       store: All voters", result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Wrong_name_and_wrong_option_are_named()
    {
        var wrong = await new ToolRun(["doctor", "--cluster", "another", "--seed", cluster.Seed]).EndAsync();
        var option = await new ToolRun(["doctor", "--option", "MaxMembers=1"]).EndAsync();

        Assert.Equal((ExitCode.Failed, ExitCode.Usage), (wrong.ExitCode, option.ExitCode));
        Assert.Contains(
            $"its ClusterName is '{cluster.Name}', and this node's is 'another'. Give both the same ClusterName",
            wrong.Output,
            StringComparison.Ordinal);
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

            await File.WriteAllTextAsync(file, $"# seeds\n\nhost:port\n{cluster.Seed}", Token);
            var malformed = await new ToolRun(arguments).EndAsync();
            Assert.Contains($"PROBLEM  seeds: Line 3 of '{file}': 'host:port' is not a valid address", malformed.Output, StringComparison.Ordinal);
            Assert.Contains($"{cluster.Seed} answers", malformed.Output, StringComparison.Ordinal);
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
        Assert.Contains(
            "Compare EncryptionKeys", await FindProblemAsync(static options => options.EncryptionKeys.Add(GossipKeys.Generate())), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Wrong_key_is_told_from_a_wrong_name()
    {
        var key = GossipKeys.Generate();
        await using var nodes = new LocalCluster();
        var seed = LocalCluster.Address(await nodes.AddAsync(options => options.EncryptionKeys.Add(key)));

        var wrongName = await new ToolRun(["doctor", "-s", seed, "-c", "another", "-o", $"EncryptionKeys={key}"]).EndAsync();
        var wrongKey = await new ToolRun(["doctor", "-s", seed, "-c", nodes.Name, "-o", $"EncryptionKeys={GossipKeys.Generate()}"]).EndAsync();

        Assert.Contains(
            $"the key is right, but the node there belongs to another cluster: its ClusterName is '{nodes.Name}'",
            wrongName.Output,
            StringComparison.Ordinal);
        Assert.Contains("the node there does not have this node's key", wrongKey.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Member_with_another_profile_is_named()
    {
        await using var nodes = new LocalCluster();
        await nodes.FormAsync(2);
        await nodes.AddAsync(static options => (options.NodeId, options.Profile) = ("far", GossipProfile.Wan));
        await nodes.FormedAsync();

        var result = await new ToolRun(["doctor", "-s", LocalCluster.Address(nodes[0]), "-c", nodes.Name, "--timeout", "1m"]).EndAsync();

        Assert.Equal(ExitCode.Failed, result.ExitCode);
        Assert.Matches("PROBLEM  member far.*: Its Profile is Wan, but 2 other members have Local", result.Output);
        Assert.Contains("Its Profile is Local, but here it is Lan", result.Output, StringComparison.Ordinal);
        Assert.Contains("note     table: No member has a table", result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Missing_majority_of_each_register_is_named_with_its_remedy()
    {
        await using var broken = new ToolCluster();
        await broken.InitializeAsync();
        await broken.Second.Store.SetAsync("used", "yes", cancellationToken: Token);
        var lost = broken.First.Id;
        await broken.KillFirstAsync();
        await broken.Second.WaitForViewAsync(view => view.Find(lost)!.State == MemberState.Dead, Token).InTime();

        var result = await ToolCluster.RunUntilAsync(
            "store: There is no majority", "doctor", "-s", LocalCluster.Address(broken.Second), "-c", broken.Name, "--timeout", "1s");

        Assert.Equal(ExitCode.Failed, result.ExitCode);
        Assert.Matches("PROBLEM  table: There is no majority.*gossip table recover", result.Output);
        Assert.Matches("PROBLEM  store: There is no majority. It lacks the same voters as the table", result.Output);
    }

    [Fact]
    public async Task Incompatible_version_is_named()
    {
        Assert.Contains(
            "Check the library's version",
            await FindProblemAsync(static options => options.Versions = new(200, 201)),
            StringComparison.Ordinal);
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

        Assert.Equal(expected, MemberCheck.FindDatagramProblem(explanation, now)?.Contains("UDP", StringComparison.Ordinal) == true);
        Assert.Null(MemberCheck.FindDatagramProblem(explanation, now.AddHours(1)));
    }

    [Theory]
    [InlineData("a,a,b", "2 of 3 voters are in the zone 'a'")]
    [InlineData("a,b,b,b,c", "3 of 5 voters are in the zone 'b'")]
    [InlineData("a,a,b,b,c", null)]
    [InlineData(",,", null)]
    [InlineData("a", null)]
    public void Zone_with_most_voters_is_named(string zones, string? expected)
    {
        var voters = zones.Split(',')
            .Select(static (zone, index) => new TableVoter(new NodeId((ulong)index + 1), null, null, TableVoterState.Serving) { Zone = zone });
        var status = new TableStatus { Incarnation = Guid.NewGuid(), Epoch = 1, KnownVersion = 1, Diagnosis = "", Voters = [.. voters] };

        Assert.Equal(expected, MajorityCheck.FindCrowdedZone(status).SingleOrDefault()?.Text.Split(':')[0]);
    }

    /// <summary>Each voter is the last byte of its address. A voter with a minus is missing.</summary>
    [Theory]
    [InlineData("1", 0)]
    [InlineData("1 2", 0)]
    [InlineData("1 1 1", 0)]
    [InlineData("1 1 2", 0)]
    [InlineData("1 2 3", 1)]
    [InlineData("1 2 -3", 0)]
    [InlineData("1 1 2 2 3", 1)]
    [InlineData("1 1 2 3 4", 1)]
    [InlineData("1 2 3 4 5", 2)]
    public void Machines_that_may_fail_are_counted(string machines, int expected)
    {
        var voters = machines.Split(' ').Select(static (machine, index) => new TableVoter(
            new NodeId((ulong)index + 1),
            IPEndPoint.Parse($"10.0.0.{machine.Trim('-')}:{11511 + index}"),
            IsDurable: true,
            machine[0] == '-' ? TableVoterState.Missing : TableVoterState.Serving));
        var status = new TableStatus { Incarnation = Guid.NewGuid(), Epoch = 1, KnownVersion = 1, Diagnosis = "", Voters = [.. voters] };

        Assert.StartsWith($"Machines that may fail: {expected}.", Assert.Single(MajorityCheck.CountMachines(status)).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1 1 1", 0)]
    [InlineData("1 1 2", 0)]
    [InlineData("1 2 3", 1)]
    [InlineData("0 0 0", 1)]
    public void Containers_of_one_kernel_are_one_machine(string kernels, int expected)
    {
        var voters = kernels.Split(' ').Select(static (kernel, index) =>
            new TableVoter(new NodeId((ulong)index + 1), IPEndPoint.Parse($"10.0.0.{index + 1}:11511"), IsDurable: true, TableVoterState.Serving)
            {
                Kernel = (ulong)(kernel[0] - '0'),
            });
        var status = new TableStatus { Incarnation = Guid.NewGuid(), Epoch = 1, KnownVersion = 1, Diagnosis = "", Voters = [.. voters] };

        Assert.Equal(expected, status.MachinesThatMayFail);
    }

    [Fact]
    public void Member_without_a_table_is_named_while_no_machine_may_fail()
    {
        VoterCheck.Member[] members =
            [new("silo", new PaxosAnnouncement { ReplicaId = Guid.NewGuid(), IsDurable = true }), new("tiebreaker", Announcement: null)];

        Assert.Contains("tiebreaker", Assert.Single(VoterCheck.FindIdleMembers(members, machinesThatMayFail: 0)).Text, StringComparison.Ordinal);
        Assert.Empty(VoterCheck.FindIdleMembers(members, machinesThatMayFail: 1));
    }

    [Theory]
    [InlineData(false, -1, 1)]
    [InlineData(true, -1, 0)]
    [InlineData(false, 1, 0)]
    public void Only_seed_without_a_directory_is_named(bool isDurable, int indexOfOther, int notes)
    {
        VoterCheck.Member[] members =
        [
            new("seed", new PaxosAnnouncement { ReplicaId = Guid.NewGuid(), BootstrapIndex = 0, IsDurable = isDurable }),
            new("other", new PaxosAnnouncement { ReplicaId = Guid.NewGuid(), BootstrapIndex = indexOfOther }),
        ];

        Assert.Equal(notes, VoterCheck.FindOnlySeed(members).Count(static note => note.Text.StartsWith("seed ", StringComparison.Ordinal)));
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
