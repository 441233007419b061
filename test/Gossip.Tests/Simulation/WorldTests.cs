using Gossip.World;
using Xunit;

namespace Gossip.Tests.Simulation;

/// <summary>Whole nodes in simulated time, through what operators do to them. A failure prints the command that repeats it.</summary>
public sealed class WorldTests(WorldProcess world) : IClassFixture<WorldProcess>
{
    [Theory]
    [InlineData("deployments 2 1")]
    [InlineData("messages 1 1")]
    [InlineData("silos 1 1")]
    [InlineData("caches 1 1")]
    public Task One_seed_violates_no_rule(string command) => PlayAsync(command);

    [Fact]
    [Slow]
    public Task Scripts_violate_no_rule() => PlayAsync("scripts");

    [Fact]
    [Slow]
    public Task Disk_of_a_node_that_never_ran_can_be_moved() => PlayAsync("deployments 846037228 1");

    /// <summary>A script that passes shows a fix. Move it to <c>Scripts.All</c> then, and remove its limit from the manual.</summary>
    [Fact]
    [Slow]
    public async Task Open_scripts_still_break_their_rules_at_a_known_limit()
    {
        (string Script, string Rule)[] open =
        [
            ("old-machine-beside-lone-copy", "advice"),
            ("old-machine-of-only-voter-boots", "writes-stay"),
            ("outages-in-succession", "locks-stay"),
            ("pods-restart-before-listed", "one-table"),
            ("reattached-last-member", "advice"),
        ];

        var (_, output) = await world.RunAsync("open");

        Assert.All(open, expected => Assert.Matches($@"VIOLATION open {expected.Script} at \S+ s: {expected.Rule}: .*\n  It is a known limit", output));
        Assert.Contains($"\n{open.Length} runs,", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("caches 1 1 crash-beside-cut-link", "skipped-copy", "lost entry")]
    [InlineData("caches 1 1 two-of-five-fail", "skipped-copy", "lost entry")]
    [InlineData("scripts cut-link", "no-relay", "delay")]
    [InlineData("scripts 1 10 publisher-before-seed", "no-handover", "publications")]
    [InlineData("scripts 1 4 client-between-two-clusters", "no-handover", "publications")]
    [InlineData("scripts min-voters-any-two-resume", "ignored-min-voters", "min-voters")]
    [InlineData("scripts one-to-three", "trusted-directories", "never")]
    [InlineData("scripts two-disks-lost", "automatic-recovery", "never")]
    [InlineData("scripts one-of-two-disks-lost", "one-voter", "two-disks")]
    [InlineData("scripts 1 6 stop-together", "hasty-stop", "recovery")]
    [InlineData("scripts crowded-machine", "zones-hide-machines", "zones")]
    [InlineData("scripts entries-without-directories", "accepted-loss", "lasting")]
    [InlineData("outages 380052588 1", "short-lease", "locks-stay")]
    [Long(IsPatient = true)]
    public async Task Excuse_hides_no_injected_bug(string scenario, string bug, string rule) =>
        Assert.Matches($"VIOLATION .* s: {rule}: ", (await world.RunAsync($"{scenario} --bug={bug}")).Output);

    [Fact]
    public void Usual_rates_allow_chance_but_not_a_multiple()
    {
        Assert.InRange(UsualRates.FindHighestCount("deployments", Excuse.MemoryLost, runs: 100), 24, 35);
        Assert.InRange(UsualRates.FindHighestCount("deployments", Excuse.MemoryLost, runs: 1000), 160, 200);
        Assert.Equal(3, UsualRates.FindHighestCount("laptops", Excuse.LostMajority, runs: 100));
    }

    [Fact]
    [Slow]
    public Task Healthy_nodes_of_the_cache_go_on_beside_a_sick_one_and_through_deployments() => PlayAsync("caches");

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    [Slow]
    public Task Cache_serves_no_old_value_and_loses_no_entry_under_overlapping_faults() => PlayAsync($"caches 1 {LongAttribute.Size(sample: 3, whole: 30)}");

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    [Slow]
    public Task At_most_one_side_of_any_split_serves_the_cache() => PlayAsync($"caches 1 {LongAttribute.Size(sample: 5, whole: 100)} any-splits");

    [Theory]
    [InlineData("skipped-copy", "lost entry")]
    [InlineData("skipped-removal", "old value")]
    [InlineData("skipped-invalidation", "old copy")]
    [InlineData("second-cache", "old (value|copy)")]
    [InlineData("long-lease", "old (value|copy)")]
    [Long(IsPatient = true)]
    public async Task Injected_bug_of_the_cache_is_found(string bug, string rule) =>
        Assert.Matches($"VIOLATION .*{rule}", (await world.RunAsync($"caches 1 3 {bug}")).Output);

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    [Slow]
    public Task Messages_reach_each_active_silo_through_rollouts_and_hiccups() => PlayAsync($"silos 1 {LongAttribute.Size(sample: 1, whole: 12)}");

    [Theory]
    [InlineData("no-membership", "outlasts")]
    [InlineData("no-notice", "succeeded")]
    [Long(IsPatient = true)]
    public async Task Injected_bug_of_messages_to_silos_is_found(string bug, string rule) =>
        Assert.Matches($"VIOLATION .*{rule}: ", (await world.RunAsync($"silos 1 2 {bug}")).Output);

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    [Slow]
    public Task Silos_are_reported_quickly_on_evidence_and_never_for_a_hiccup() => PlayAsync($"deaths 1 {LongAttribute.Size(sample: 1, whole: 12)}");

    [Fact]
    [Long(IsPatient = true)]
    public Task Silos_that_vote_on_silence_wait_for_its_whole_time() => PlayAsync("deaths 1 12 silence");

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    [Slow]
    public Task Lossy_and_slow_networks_fail_no_call_and_cost_no_lock() => PlayAsync($"networks 1 {LongAttribute.Size(sample: 5, whole: 25)}");

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    [Slow]
    public Task Failing_links_cost_no_healthy_member_its_lock_and_keep_the_coordinator() => PlayAsync($"outages 1 {LongAttribute.Size(sample: 2, whole: 28)}");

    [Fact]
    [Long(IsPatient = true)]
    [Slow]
    public Task Late_answer_to_a_renewal_keeps_the_lock() => PlayAsync("outages 12 1 bursts");

    [Fact]
    [Long(IsPatient = true)]
    [Slow]
    public Task Proposers_that_yield_to_each_other_cost_no_lock() => PlayAsync("outages 1066 1 bursts");

    [Fact]
    [Long(IsPatient = true)]
    [Slow]
    public Task Change_of_voters_that_a_minority_has_accepted_is_settled_at_once() => PlayAsync("operators 88040 1");

    [Fact]
    [Long(IsPatient = true)]
    [Slow]
    public Task Lost_bid_of_a_takeover_costs_no_lock() => PlayAsync("outages 45 1");

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    [Slow]
    public Task Cluster_becomes_healthy_after_all_that_the_manual_allows() => PlayAsync($"operators 1 {LongAttribute.Size(sample: 2, whole: 30)}");

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    [Slow]
    public Task Unmounted_volumes_lose_no_write() => PlayAsync($"mounts 1 {LongAttribute.Size(sample: 3, whole: 50)}");

    [Fact]
    [Long(IsPatient = true)]
    public Task Messages_between_silos_follow_the_rule_for_overload() => PlayAsync("overload 1 6");

    [Theory]
    [Long(IsPatient = true)]
    [InlineData("short-queue", "waits")]
    [InlineData("shared-slots", "delays only its own")]
    [InlineData("no-bound", "bounded")]
    public async Task Breach_of_the_rule_for_overload_is_found(string bug, string rule) =>
        Assert.Matches($"VIOLATION .*{rule}", (await world.RunAsync($"overload 1 2 {bug}")).Output);

    [Theory]
    [InlineData("unasked", "patience", 1)]
    [InlineData("hasty", "patience", 1)]
    [InlineData("idle", "detection", 4)]
    [Long(IsPatient = true)]
    public async Task Early_or_missing_report_of_a_death_is_found(string bug, string rule, int firstSeed) =>
        Assert.Matches($"VIOLATION .*{rule}", (await world.RunAsync($"deaths {firstSeed} 3 {bug}")).Output);

    [Fact]
    [Long(IsPatient = true)]
    public Task Scripts_of_listed_pods_violate_no_rule_and_injected_bugs_are_found() => PlayAsync("pods");

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    [Slow]
    public Task Listed_pods_heal_and_never_have_two_tables() => PlayAsync($"pods 1 {LongAttribute.Size(sample: 2, whole: 20)}");

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    [Slow]
    public Task Random_deployments_violate_no_rule() => PlayAsync($"deployments 1 {LongAttribute.Size(sample: 10, whole: 100)}");

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    [Slow]
    public Task Clusters_that_follow_the_checklist_heal_or_are_repaired() => PlayAsync($"checklist 1 {LongAttribute.Size(sample: 3, whole: 50)}");

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    [Slow]
    public Task Either_of_two_nodes_on_one_machine_may_be_killed() => PlayAsync($"laptops 1 {LongAttribute.Size(sample: 2, whole: 20)}");

    [Fact]
    [Long(IsPatient = true)]
    public async Task Seed_gives_the_same_run_in_another_process_and_after_other_seeds()
    {
        var (here, alone) = (await PlayAsync("deployments 31 10"), await WorldProcess.RunAloneAsync("deployments 33 8"));

        Assert.Equal(here[2..10], alone.Output.Split('\n')[..8]);
    }

    [Fact]
    [Long(IsPatient = true)]
    public async Task Seed_of_the_cache_gives_the_same_run_each_time()
    {
        var (first, second) = (await PlayAsync("caches 1 3"), await PlayAsync("caches 1 3"));

        Assert.Equal(first[..3], second[..3]);
    }

    private async Task<string[]> PlayAsync(string arguments)
    {
        var (exitCode, output) = await world.RunAsync(arguments);
        Assert.True(exitCode == 0, output);
        var lines = output.Split('\n');
        if (LongAttribute.IsWanted)
        {
            PinnedExcuses.Check(arguments, lines);
        }

        return lines;
    }
}
