using Gossip.Paxos;
using Gossip.Primitives;

namespace Gossip.Simulation.Registers;

/// <summary>
/// The loss of a majority of the acceptors, and the successor of the register. Before the loss all users pause, and a surviving node reads the table,
/// so no data may be missing later. Cases that docs/reference/limits.md names are left out.
/// </summary>
internal sealed class Losses(RegisterWorld world)
{
    public const string Rule = "succession";

    /// <summary>
    /// The longest time of a step: the proof of the loss must last, missing members are waited for, all members are asked for their copies, and the successor
    /// is created.
    /// </summary>
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(30);

    /// <summary>The time until gossip has reported the lost nodes, and users have finished their calls.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(7);
    private static readonly TimeSpan Disturbance = TimeSpan.FromMilliseconds(400);

    public void Befall()
    {
        world.IsResting = true;
        Require(Rest, () => world.Nodes.TrueForAll(node => node.Client.IsResting), "users do not come to rest");
        for (long epoch = 0; epoch != world.Chosen.Epoch;)
        {
            epoch = world.Chosen.Epoch; // a voter change under way could move the remaining votes
            world.Run(Rest);
        }

        var witness = world.Nodes[^1]; // not a bootstrap node
        Read(witness);
        var latest = world.Chosen.Latest!;
        var victims = latest.Acceptors.Select(seat => world.Find(seat)!).Where(node => node != witness).Take(latest.Majority).ToList();
        if (latest.Majority == 1 && (victims.Count == 0 || world.Setup.Disaster == Disaster.NodesLost))
        {
            world.IsResting = false; // the only voter is a majority, also when it returns
            return;
        }

        var parent = world.Chosen.HistoryId;
        if (world.Setup.Disaster == Disaster.StoresLost)
        {
            LoseStorage(victims, witness);
        }
        else
        {
            LoseNodes(victims, witness);
        }

        Require(Bound, () => world.Chosen.HistoryId.Parent == parent.Incarnation, "no successor is founded");

        // A returning voter could otherwise complete the old majority.
        Require(Bound, () => world.Nodes.TrueForAll(node => !node.IsUp || node.Engine.HistoryId == world.Chosen.HistoryId), "not all follow");
        victims.FindAll(victim => !victim.IsUp).ForEach(Return);
        world.Counts.Count(world.Setup.Disaster == Disaster.StoresLost ? Happening.Succession : Happening.Recovery);
        world.IsResting = false;
    }

    /// <summary>The nodes restart with empty storage. Each one learns of the cluster before the next one starts.</summary>
    private void LoseStorage(List<RegisterNode> victims, RegisterNode witness)
    {
        victims.AddRange(world.Nodes.Where(node => node != witness && node.Founders.Contains(node.Address) && !victims.Contains(node)));
        victims.ForEach(victim => victim.Kill());
        foreach (var victim in victims)
        {
            victim.RemoveStorage();
            victim.Start(isFirst: true);
            Require(Bound, () => !victim.Engine.HistoryId.IsNone, "a founder hears of no cluster");
        }

        Disturb(witness);
        if (world.Nodes.Exists(static node => node.IsDurable))
        {
            Recover(witness); // an empty disk proves no loss
        }
    }

    /// <summary>The nodes stay away, and an operator recovers the register on a voter.</summary>
    private void LoseNodes(List<RegisterNode> victims, RegisterNode witness)
    {
        victims.ForEach(victim => victim.Kill());
        Recover(witness);
    }

    private void Recover(RegisterNode witness)
    {
        world.Run(Rest);
        witness.Survey = null;
        witness.Call((engine, now) => engine.Recover(now, ticket: new Ticket(1)));
        Require(Bound, () => witness.Survey is not null, "a recovery does not end");
        if (witness.Survey!.Refusal is { } refusal)
        {
            throw new ViolationException(Rule, $"the recovery is refused: {refusal}");
        }
    }

    /// <summary>Some nodes without unique knowledge are paused, or restart with their storage, while the successor is created.</summary>
    private void Disturb(RegisterNode witness)
    {
        foreach (var node in world.Nodes.Where(node => node != witness && world.Chance(1.0 / 3)))
        {
            node.Pause();
            world.Run(world.Between(TimeSpan.Zero, Disturbance));
            node.Resume();
            if (node.IsDurable)
            {
                node.Kill();
                world.Run(world.Between(TimeSpan.Zero, Disturbance));
                node.Start();
            }
        }
    }

    private void Return(RegisterNode victim)
    {
        victim.Start();
        Require(Bound, () => victim.Engine.HistoryId == world.Chosen.HistoryId, "one that comes back does not follow");
    }

    private void Read(RegisterNode witness)
    {
        ClientResult? answer = null;
        witness.Client.Read(Rest, result => answer = result);
        Require(Bound, () => answer is not null, "a read does not end");
        if (answer!.Status != ClientStatus.Done)
        {
            throw new ViolationException(Rule, "the table cannot be read before the loss");
        }
    }

    private void Require(TimeSpan time, Func<bool> condition, string otherwise)
    {
        if (!world.Run(time, condition))
        {
            var nodes = world.Nodes.Select(
                node => $"{node.Index} up {node.IsUp} of {node.Engine.HistoryId}: {node.Engine.Diagnosis.DescribeUnavailability(node.Clock.Now)}");
            throw new ViolationException(Rule, $"{otherwise}: {string.Join("; ", nodes)}");
        }
    }
}
