using Gossip.Silos;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests.Silos;

public sealed class SiloStateRuleTests
{
    [Fact]
    public void Rule_agrees_with_the_table_of_the_manual_for_all_inputs()
    {
        var table = RepositoryFile.Read("ARCHITECTURE.md")
            .Split("| The silo announces | Orleans lists it as | State |\n")[1]
            .Split("\n\n")[0];
        var rows =
            table.Split('\n').Skip(1).Select(static row => row.Split('|', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)).ToList();
        foreach (var announced in new[] { SiloState.Starting, SiloState.Serving, SiloState.Stopping })
        {
            foreach (var inOrleans in Enum.GetValues<MessageHostState>().Cast<MessageHostState?>().Append(null))
            {
                var state = rows.First(row => Fits(row[0], announced) && Fits(row[1], inOrleans))[2];
                Assert.Equal(state == "as announced" ? $"`{announced}`" : state, $"`{SiloStateRule.Decide(announced, inOrleans)}`");
            }
        }

        static bool Fits(string cell, Enum? value) => cell == "anything" || cell == $"`{value}`";
    }

    [Theory]
    [InlineData("starting", null, "Starting")]
    [InlineData("starting", false, "Serving")]
    [InlineData("stopping", false, "Stopping")]
    [InlineData(null, true, "Stopping")]
    [InlineData(null, null, "")]
    public void Signals_on_the_wire_give_the_announced_state(string? paused, bool? noticeOfStop, string expected)
    {
        var member = new ClusterMember(NodeId.Derive("test", "a"))
        {
            Metadata = paused is null ? MetadataMap.Empty : new(new Dictionary<string, MetadataValue> { ["gossip.paused"] = paused }),
        };
        var notice = noticeOfStop is { } isStopping ? new SiloNotice(member.Instance, isStopping, 0) : null;

        Assert.Equal(expected, $"{ServingAnnouncer.Read(member, notice)}");
    }
}
