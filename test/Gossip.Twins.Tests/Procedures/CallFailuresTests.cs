using Gossip.Tests;
using Xunit;

namespace Gossip.Twins.Tests.Procedures;

[Slow]
public sealed class CallFailuresTests
{
    private const string Conflict = "InconsistentStateException: Version conflict (WriteStateAsync): ServiceId=shop";
    private const string Stop = "OrleansMessageRejectionException: Silo stopping";
    private const string Forwarding = "OrleansMessageRejectionException: Forwarding failed: tried to forward message";
    private const string Placement = "OrleansException: No active nodes are compatible with grain visit";

    [Theory]
    [InlineData(Conflict, 1, 0, true)]
    [InlineData(Conflict, CallFailures.Chance + 1, 0, false)]
    [InlineData(Conflict, CallFailures.Chance + 1, 1, true)]
    [InlineData(Conflict, 200, 1, false)]
    [InlineData(Stop, 200, 0, true)]
    [InlineData(Forwarding, 1, 0, false)]
    [InlineData(Forwarding, 2, 1, true)]
    [InlineData(Placement, 1, 1, false)]
    public void Failures_are_explained_only_by_the_control_or_by_chance(string failure, int ours, int control, bool isExplained)
    {
        var unexplained = CallFailures.FindUnexplained([.. Enumerable.Repeat(failure, ours)], [.. Enumerable.Repeat(failure, control)]);

        Assert.Equal(isExplained ? 0 : ours, unexplained.Count());
    }
}
