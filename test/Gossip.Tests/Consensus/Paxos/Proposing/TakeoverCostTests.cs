using Gossip.Paxos;
using Gossip.Simulation.Registers;
using Xunit;
using static Gossip.Simulation.Registers.BootstrapSetup;

namespace Gossip.Tests.Paxos.Proposing;

/// <summary>No lease is renewed during a takeover, so its work must not grow with the value, or with the changes since the node last coordinated.</summary>
public sealed class TakeoverCostTests
{
    [Fact]
    public void Voter_that_takes_over_is_not_sent_what_it_has_accepted()
    {
        List<ValueDelta> promised = [];
        var cluster = new PaxosEngines
        {
            Intercept = member =>
                promised.AddRange(member.Outbox.Replies.Select(static sent => sent.Reply).OfType<Promise>().Select(static promise => promise.Delta)),
        };
        Array.ForEach([0, 1, 2], node => cluster.Start(node, Listed(3), isDurable: true));
        cluster.Run(10);
        Assert.All(Enumerable.Range(0, 20), row => Assert.True(cluster.Insert(0, $"row {row}")));
        cluster.Run(1);
        Assert.True(cluster[0].Engine.IsLeading);
        promised.Clear();

        cluster.Kill(0);

        Assert.True(cluster.Insert(1, "after"));
        Assert.NotEmpty(promised);
        Assert.All(promised, static delta => Assert.True(delta is { Full: null, Batches: [] }));
    }
}
