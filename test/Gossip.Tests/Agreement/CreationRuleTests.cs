using Gossip.Simulation.Registers;
using Xunit;

namespace Gossip.Tests.Agreement;

public sealed class CreationRuleTests
{
    public static TheoryData<string> Scenes => [.. CreationScene.All.Keys];

    public static TheoryData<string> Planted => [.. CreationScene.Planted.Keys];

    [Theory]
    [MemberData(nameof(Scenes))]
    [Long(IsPatient = true, IsSampled = true)]
    public void Each_way_gives_one_register_whenever_a_fault_strikes(string scene) =>
        Assert.Null(CreationExploration.Run(CreationScene.All[scene], faults: LongAttribute.Size(sample: 0, whole: 1)).Violation);

    [Theory]
    [MemberData(nameof(Planted))]
    public void Row_without_one_of_its_cells_gives_two_registers(string scene) =>
        Assert.Contains("two registers", CreationExploration.Run(CreationScene.Planted[scene], faults: 1).Violation, StringComparison.Ordinal);
}
