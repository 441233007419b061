using Gossip;
using Gossip.Tests.Wire;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tests after how many steps of a second a silo is reported, and by which word.</summary>
public sealed class DeathRuleTests
{
    private static readonly DeathTimeouts OnProof = new(OfSilence: null, TimeSpan.FromSeconds(6));
    private static readonly DeathTimeouts AfterSilence = new(TimeSpan.FromSeconds(15), TimeSpan.FromSeconds(6));
    private static readonly DeathTimeouts Earlier = new(TimeSpan.FromSeconds(6), TimeSpan.FromSeconds(6)) { IgnoresPorts = true };
    private static readonly SuspectSnapshot Silent = new(MemberVerdict.Silent, IsDead: true, MayReportSilence: true, HearsOthers: true);

    /// <summary>Each case also meets the conditions of later rows where it can, so that the order counts.</summary>
    [Fact]
    public void Findings_and_reports_are_the_rows_of_the_manual()
    {
        var alone = Silent with { HearsOthers = false, IsDead = false };
        var unlisted = Silent with { Verdict = MemberVerdict.Unlisted };
        string[] found =
        [
            Judge(OnProof, unlisted with { IsEndProven = true }, PortProbeResult.Refusing, seconds: 1),
            Judge(OnProof, alone with { IsEndProven = true }, PortProbeResult.Refusing, seconds: 1),
            Judge(OnProof, alone, PortProbeResult.Accepting, seconds: 1),
            Judge(AfterSilence, alone, PortProbeResult.Mixed, seconds: 1),
            Judge(AfterSilence, alone, PortProbeResult.None, seconds: 1),
            Judge(AfterSilence, Silent with { IsDead = false }, PortProbeResult.None, seconds: 1),
            Judge(AfterSilence, Silent, PortProbeResult.None, seconds: 14),
            Judge(AfterSilence, unlisted, PortProbeResult.None, seconds: 15),
            Judge(AfterSilence, Silent, PortProbeResult.None, seconds: 15),
        ];

        var rows = RepositoryFile.ReadTable("docs/internals/silos.md", "| Finding | Applies if | Report |").ToList();
        Assert.Equal(rows.Select(static row => $"{row[0]} {row[2]}"), found, StringComparer.OrdinalIgnoreCase);
        Assert.Equal(rows.Select(static row => row[0].Trim('`')), Enum.GetNames<DeathReason>());
    }

    [Theory]
    [InlineData(MemberVerdict.Refusing, true, "R", "1 Vote")]
    [InlineData(MemberVerdict.Silent, true, "AAR", "3 Vote")]
    [InlineData(MemberVerdict.Unlisted, true, "R", "1 Declaration")]
    [InlineData(MemberVerdict.Refusing, true, "M", "never")] // only its node has stopped
    [InlineData(MemberVerdict.Silent, true, "N", "never")]
    [InlineData(MemberVerdict.Silent, true, "S", "never")] // a proxy or a firewall may have ended the liveness connection
    [InlineData(MemberVerdict.Refusing, false, "R", "never")]
    [InlineData(MemberVerdict.Silent, false, "AAR", "never")]
    [InlineData(MemberVerdict.Silent, false, "N", "never")]
    [InlineData(MemberVerdict.Ended, false, "R", "1 Declaration")]
    [InlineData(MemberVerdict.Unlisted, false, "N", "6 Declaration")]
    [InlineData(MemberVerdict.Unlisted, false, "A", "never")]
    public void Default_needs_proof_or_the_word_of_the_platform(MemberVerdict verdict, bool isEndProven, string ports, string expected)
    {
        var seen = Silent with { Verdict = verdict, IsEndProven = isEndProven };

        Assert.Equal(expected, Play(OnProof, seen, ports));
        Assert.Equal(expected, Play(OnProof, seen with { HearsOthers = false }, ports));
        Assert.Equal(expected, Play(OnProof with { HasList = true }, seen, ports));
    }

    [Theory]
    [InlineData("S", "1 Vote")]
    [InlineData("NS", "2 Vote")] // the address went during the first check
    [InlineData("R", "1 Vote")]
    [InlineData("N", "never")]
    [InlineData("M", "never")]
    [InlineData("A", "never")]
    public void Direct_proof_needs_no_refusal(string ports, string expected) =>
        Assert.Equal(expected, Play(OnProof, Silent with { IsEndProven = true, IsProofDirect = true }, ports));

    [Fact]
    public void Silence_that_cannot_lead_to_a_report_costs_no_dial_and_no_read()
    {
        var rule = new DeathRule(OnProof, turn: 0);

        Assert.False(rule.NeedsPorts(Silent));
        Assert.False(rule.IsSilence(Silent));
    }

    [Fact]
    public void Wait_for_the_table_outdates_a_silence_but_not_an_end()
    {
        var rule = new DeathRule(new(DeathRule.Step, DeathRule.Step), turn: 0);
        rule.OnPorts(PortProbeResult.Refusing);
        rule.OnStep(TimeSpan.FromSeconds(1), Silent, hasMajority: true);

        Assert.Equal(DeathReport.Vote, rule.Decide(TimeSpan.FromSeconds(2), Silent));
        Assert.Equal(DeathReport.None, rule.Decide(TimeSpan.FromSeconds(3), Silent));
        Assert.Equal(DeathReport.Vote, rule.Decide(TimeSpan.FromSeconds(60), Silent with { IsEndProven = true }));
    }

    [Theory]
    [InlineData(MemberVerdict.Refusing, "R", true, "15 Vote")]
    [InlineData(MemberVerdict.Refusing, "R", false, "never")]
    [InlineData(MemberVerdict.Ended, "R", false, "1 Declaration")]
    [InlineData(MemberVerdict.Silent, "AAR", false, "never")]
    [InlineData(MemberVerdict.Silent, "R", true, "15 Vote")] // it has a sign of life, so a firewall refuses
    [InlineData(MemberVerdict.Silent, "MMR", true, "18 Vote")] // and begins with one port
    [InlineData(MemberVerdict.Refusing, "M", true, "never")]
    [InlineData(MemberVerdict.Silent, "A", true, "never")]
    [InlineData(MemberVerdict.Unlisted, "A", true, "never")]
    [InlineData(MemberVerdict.Silent, "N", true, "15 Vote")]
    [InlineData(MemberVerdict.Silent, "S", true, "15 Vote")]
    [InlineData(MemberVerdict.Silent, "NNNNNNNNAN", true, "28 Vote")]
    [InlineData(MemberVerdict.Silent, "N", false, "never")]
    [InlineData(MemberVerdict.Unlisted, "N", false, "6 Declaration")]
    public void Verdict_and_ports_decide(MemberVerdict verdict, string ports, bool hearsOthers, string expected) =>
        Assert.Equal(expected, Play(AfterSilence, Silent with { Verdict = verdict, HearsOthers = hearsOthers }, ports));

    [Fact]
    public void Silence_needs_gossips_death_and_the_options() => Assert.All(
        new[] { Silent with { IsDead = false }, Silent with { MayReportSilence = false } },
        static seen => Assert.Equal("never", Play(AfterSilence, seen, "N")));

    [Fact]
    public void Time_without_a_majority_does_not_count()
    {
        Assert.Equal("35 Vote", Play(AfterSilence, Silent, "N", failures: 20));
        Assert.Equal("8 Vote", Play(Earlier, Silent, "A", failures: 2));
    }

    [Fact]
    public void Pause_of_the_reporting_silo_does_not_count()
    {
        Assert.Equal("76 Vote", Play(AfterSilence, Silent, "N", pause: 60));
        Assert.Equal("67 Vote", Play(Earlier, Silent, "A", pause: 60));
    }

    [Fact]
    public void Rule_of_0_4_reports_a_paused_silo_but_not_after_a_partition()
    {
        Assert.Equal("6 Vote", Play(Earlier, Silent with { HearsOthers = false }, "A"));
        Assert.Equal("never", Play(Earlier, Silent, "A", failures: 3));
        Assert.Equal("26 Declaration", Play(Earlier, Silent with { Verdict = MemberVerdict.Unlisted }, "N", failures: 20));
    }

    [Theory]
    [InlineData("", null, 6)]
    [InlineData("DeathVotes=15s", 15, 6)]
    [InlineData("DeathVotes=2s", 2, 2)]
    [InlineData("ProbeTimeout=00:00:30 NumMissedProbesLimit=5", null, 6)]
    [InlineData("ProbeTimeout=00:00:01", null, 3)]
    [InlineData("ProbeTimeout=00:00:20 StopWithoutMajorityAfter=00:00:18", null, 20)]
    [InlineData("DeathVotes=15s ProbeTimeout=00:00:20 StopWithoutMajorityAfter=00:00:18", 20, 20)]
    [InlineData("DeathVotes=15s RangeLeaseDuration=00:00:45", 15, 6)]
    [InlineData("DeathVotes=15s Distributed=true RangeLeaseDuration=00:00:45", 45, 45)]
    [InlineData("DeathVotes=15s Distributed=true RangeLeaseDuration=00:02:00", 60, 60)] // Orleans holds the other minute
    [InlineData("DeathVotes=15s Distributed=true RangeLeaseDuration=00:00:00", 15, 6)]
    public void Timeouts_follow_the_times_of_Orleans(string settings, int? ofSilence, int ofUnlisted)
    {
        var section = new ConfigurationBuilder().AddCommandLine(settings.Split(' ')).Build();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddCommandLine(
            [
                .. settings.Split(' ')
                    .Where(static setting => setting is ['S', ..] or ['R' or 'D', 'e', ..])
                    .Select(static setting => "Orleans:Clustering:" + setting),
            ]);
#pragma warning disable ORLEANSEXP003 // the directory is the subject
        builder.UseOrleans(silo => (section["Distributed"] is null ? silo : silo.AddDistributedGrainDirectory())
            .UseGossipClustering().Configure<ClusterMembershipOptions>(section).Configure<GrainDirectoryOptions>(section));
#pragma warning restore ORLEANSEXP003
        using var services = builder.Services.BuildServiceProvider();

        var timeouts = OrleansTimeouts.Of(services.GetRequiredService<Microsoft.Extensions.Options.IOptions<GossipClusteringOptions>>().Value, services);

        Assert.Equal((ofSilence, ofUnlisted), (timeouts.OfSilence?.TotalSeconds, timeouts.OfUnlisted.TotalSeconds));
        Assert.False(timeouts.IgnoresPorts);
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData(4, true)]
    [InlineData(5, false)]
    public void Silence_is_reported_after_a_set_time_only_if_a_cut_off_silo_stops_by_then(int? stopsAfter, bool reports) => Assert.Equal(
        reports,
        new GossipClusteringOptions
        {
            StopWithoutMajorityAfter = stopsAfter * TimeSpan.FromSeconds(1),
            PauseLimit = TimeSpan.FromSeconds(6),
        }.MayReportSilence);

    [Fact]
    public void Silo_on_web_links_reports_no_silence() => Assert.False(new GossipClusteringOptions { WebOnly = true }.MayReportSilence);

    private static string Judge(DeathTimeouts timeouts, SuspectSnapshot seen, PortProbeResult ports, int seconds)
    {
        var rule = new DeathRule(timeouts, turn: 0);
        for (var second = 1; second <= seconds; second++)
        {
            rule.OnPorts(ports);
            rule.OnStep(TimeSpan.FromSeconds(second), seen, hasMajority: true);
        }

        var now = TimeSpan.FromSeconds(seconds);
        return $"`{rule.Evaluate(now, seen)}` {rule.Decide(now, seen)}";
    }

    /// <param name="timeouts">The times.</param>
    /// <param name="seen">The suspect.</param>
    /// <param name="ports">The initial of the ports' answer in each step. The last one stays.</param>
    /// <param name="failures">The number of first steps without a majority.</param>
    /// <param name="pause">The seconds for which the reporting silo stands still in its second step.</param>
    private static string Play(DeathTimeouts timeouts, SuspectSnapshot seen, string ports, int failures = 0, int pause = 0)
    {
        var rule = new DeathRule(timeouts, turn: 0);
        for (var step = 0; step < 200; step++)
        {
            var second = step + 1 + (step > 0 ? pause : 0);
            var answer = Enum.GetValues<PortProbeResult>().Single(each => $"{each}"[0] == ports[Math.Min(step, ports.Length - 1)]);
            if (rule.NeedsPorts(seen))
            {
                rule.OnPorts(answer);
            }

            rule.OnStep(TimeSpan.FromSeconds(second), seen, hasMajority: step >= failures);
            var report = rule.Decide(TimeSpan.FromSeconds(second), seen);
            if (report != DeathReport.None)
            {
                return $"{second} {report}";
            }
        }

        return "never";
    }
}
