using System.Reflection;
using Gossip.Agreement;
using Gossip.Simulation.Registers;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests.Agreement;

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
    public void Manual_lists_the_reasons_in_their_order() =>
        Assert.Equal(Enum.GetNames<BootstrapReason>(), ReadTable("| Check | Reason | Applies if |").Select(static cells => cells[2]));

    [Fact]
    public void Manual_lists_each_way_with_its_conditions()
    {
        var ways = typeof(BootstrapMode).GetProperties(BindingFlags.Public | BindingFlags.Static);
        var rows = ReadTable("| Mode | Conditions |");

        Assert.Equal(ways.Select(static way => way.Name), rows.Select(static cells => cells[1]));
        Assert.Equal(ways.Select(NameConditions), rows.Select(static cells => cells[2]));

        static string NameConditions(PropertyInfo way) =>
            string.Join(", ", ((BootstrapMode)way.GetValue(null)!).Conditions.Select(static condition => condition.Method.Name));
    }

    private static List<string[]> ReadTable(string header)
    {
        var page = RepositoryFile.Read("docs", "internals", "agreement.md").Replace("`", "", StringComparison.Ordinal);
        var table = page.Split(header + "\n")[1].Split("\n\n")[0];
        return [.. table.Split('\n').Skip(1).Select(static row => row.Split('|', StringSplitOptions.TrimEntries))];
    }
}
