using Gossip.Simulation;
using Xunit;

namespace Gossip.Tests.Simulation;

/// <summary>The case file of a dead member: its accusers and their evidence.</summary>
public sealed class SimulatedEvidenceTests
{
    [Fact]
    public void Case_file_of_a_dead_member_names_its_accusers_and_evidence()
    {
        var world = QuietWorld.WarmUp();
        var victim = world.Nodes[^1];
        world.Crash(victim, silently: true);
        ViewAgreement.Await(world, new ConvergenceBounds(world).Detection(1));

        var full = 0;
        foreach (var survivor in world.Nodes.Where(node => node.IsUp))
        {
            var member = world.View(survivor.Index, victim.Index);
            var accusers = member.Evidence!.Accusers().ToList();
            Assert.Equal(MemberState.Dead, member.State);
            Assert.Equal(accusers.Distinct(), accusers);
            Assert.All(accusers, accuser => Assert.Contains(world.Nodes, node => node.Id == accuser && node.IsUp));
            Assert.Contains(world.Nodes, node => node.Id == member.Accuser && node.IsUp);
            Assert.Contains(member.Evidence.ToArray(), item => item.Kind is EvidenceKind.SuspicionExpired or EvidenceKind.DeathAnnounced);
            full += accusers.Count > world.Setup.Timing.SuspicionConfirmations ? 1 : 0;
        }

        // The first accuser and two confirmations. At least one node knows all of them, because only they end a suspicion that early.
        Assert.True(full > 0);
    }
}
