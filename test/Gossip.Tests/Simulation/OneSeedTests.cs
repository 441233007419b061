using Gossip.Simulation;
using Gossip.Simulation.Coordination;
using Gossip.Simulation.Registers;
using Xunit;

namespace Gossip.Tests.Simulation;

/// <summary>One run of each engine's simulation, for the default tier. The tests with many seeds are slow.</summary>
public sealed class OneSeedTests
{
    [Fact]
    public void Membership_violates_no_rule() => Assert.Null(ScenarioRun.Play(Scenario.All["crash"](), seed: 1).Violation);

    [Fact]
    public void Register_violates_no_rule() => Assert.Null(RegisterRun.Play(RegisterRun.Draw(1)).Violation);

    [Fact]
    public void Locks_violate_no_rule() => Assert.Null(CoordinationRun.Play(CoordinationRun.Draw(1)).Violation);
}
