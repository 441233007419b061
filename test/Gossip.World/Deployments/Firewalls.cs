namespace Gossip.World;

/// <summary>A refused connection counts against a silo or a voter only after a suspicion. So none may arise while one member gets answers.</summary>
internal static class Firewalls
{
    private const double Seconds = 20;
    private const double Step = 0.05;

    /// <summary>So many members that the helpers of a probe miss a given one half of the time.</summary>
    public static Layout Eight { get; } = new(8, Seeds: 3);

    public static async Task RejectAllButOneAsync(Deployment cluster)
    {
        var (network, victim) = (cluster.World.Network, cluster[0]);
        int[] rejected = [.. cluster.Instances.Skip(2).Select(static other => other.Machine)];
        (cluster.IsIdle, network.Rejects) = (true, true);
        var fault = cluster.Faults.CutAsync(rejected, [victim.Machine], Seconds);
        foreach (var machine in rejected[..3]) // the connections of the others hang
        {
            network.Break(machine, victim.Machine);
            network.Break(victim.Machine, machine);
        }

        while (!fault.IsCompleted)
        {
            await cluster.World.PassAsync(Step);
            if (cluster.Instances.Find(other => other.Node.View.Find(victim.Node.Id)?.State != MemberState.Alive) is { } accuser)
            {
                throw new ViolationException("firewall", $"{accuser} suspects {victim}, which still answers {cluster[1]}");
            }
        }

        await fault;
    }
}
