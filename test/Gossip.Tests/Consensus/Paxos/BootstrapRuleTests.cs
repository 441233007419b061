using System.Reflection;
using Gossip.Paxos;
using Gossip.Simulation.Registers;
using Xunit;

namespace Gossip.Tests.Paxos;

public sealed class BootstrapRuleTests
{
    public static TheoryData<string> Scenes => [.. CreationScene.All.Keys];

    public static TheoryData<string> WithBugs => [.. CreationScene.WithBugs.Keys];

    [Theory]
    [MemberData(nameof(Scenes))]
    [Long(IsPatient = true, IsSampled = true)]
    [Slow]
    public void Each_way_gives_one_register_whenever_a_fault_strikes(string scene) =>
        Assert.Null(CreationExploration.Run(CreationScene.All[scene], faults: LongAttribute.Size(sample: 0, whole: 1)).Violation);

    [Theory]
    [MemberData(nameof(WithBugs))]
    public void Row_without_one_of_its_cells_gives_two_registers(string scene) =>
        Assert.Contains("two registers", CreationExploration.Run(CreationScene.WithBugs[scene], faults: 1).Violation, StringComparison.Ordinal);

    [Fact]
    public void Each_mode_has_its_conditions()
    {
        string[] expected =
        [
            "Listed: NoOtherRegister, NoRivalList, EnoughNodes",
            "Inferred: NoOtherRegister, SameInferredList, NoRivalList, EnoughNodes",
            "Expected: NoOtherRegister, NoRivalList, NoSurplus, EnoughNodes",
            "Alone: NoOtherRegister, SeedsHaveAnswered",
            "Developer: NoOtherRegister, LowestPort",
            "Platform: NoOtherRegister, ListedNodesConsent",
            "Manual: HasLatestCopy",
            "Never: ",
            "NeverOnPlatform: ",
        ];
        var modes = typeof(BootstrapMode).GetProperties(BindingFlags.Public | BindingFlags.Static);

        Assert.Equal(expected, modes.Select(static mode => $"{mode.Name}: {NameConditions(mode)}"));

        static string NameConditions(PropertyInfo mode) =>
            string.Join(", ", ((BootstrapMode)mode.GetValue(null)!).Conditions.Select(static condition => condition.Method.Name));
    }
}
