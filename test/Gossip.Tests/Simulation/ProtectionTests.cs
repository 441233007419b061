using Gossip.Simulation;
using Xunit;

namespace Gossip.Tests.Simulation;

/// <summary>Without a part of Lifeguard or of the broadcast repair, some seeds violate a rule. With it, the same seeds violate none.</summary>
[Long(IsPatient = true)]
public sealed class ProtectionTests
{
    private const int Seeds = 2;

    /// <summary>Its violations are of several rules; this one is the first that is broken in two of five runs.</summary>
    private const int SeedsOfSickSender = 8;

    [Fact]
    public void Healthy_nodes_blame_themselves_for_a_crash_without_nacks() => AssertNoticed("lone-crashes", Protection.Nacks, LoneCrashes.SelfTrust);

    [Fact]
    public void Crash_is_detected_too_late_without_confirmations() => AssertNoticed("lone-crashes", Protection.Confirmations, LoneCrashes.SwiftDetection);

    [Fact]
    public void Node_that_cannot_send_accuses_others_without_local_health() =>
        AssertNoticed("sick-sender", Protection.Awareness, SickSender.RashAccusations, SeedsOfSickSender);

    [Fact]
    public void Member_that_was_away_misses_broadcasts_without_digests() =>
        AssertNoticed("broadcasts", Protection.BroadcastDigests, BroadcastRepairScenario.Coverage);

    private static void AssertNoticed(string scenario, Protection without, string rule, int seeds = Seeds)
    {
        var jobs = Environment.ProcessorCount;
        Assert.Empty(Campaign.Play(scenario, firstSeed: 1, seeds, jobs).Violations);
        Assert.Contains(Campaign.Play(scenario, firstSeed: 1, seeds, jobs, without: without).Violations, run => run.Violation!.Rule == rule);
    }
}
