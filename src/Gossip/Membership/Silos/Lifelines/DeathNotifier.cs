using Gossip.Runtime;

namespace Gossip.Silos;

/// <summary>
/// Tells a running silo that Orleans has declared it dead. Orleans sends its changes only to live silos, so such a silo would serve on until its next read
/// of the table. A notice only causes that read.
/// </summary>
internal sealed class DeathNotifier(NodeContext node)
{
    /// <summary>The number of silos that get a notice in one round, and of those that get a ping. It bounds the traffic around a large partition.</summary>
    private const int SilosPerRound = 4;

    /// <summary>The number of silos that send notices. A dead silo that cannot read its table keeps getting them.</summary>
    private const int Senders = 8;

    private uint _round;

    public void SendRound(RoutingSnapshot routing)
    {
        _round++;
        var others = routing.View.Members.Where(static member => !member.IsLocal).ToList();
        if (IsSender(routing))
        {
            foreach (var silo in TakeInTurn(others.FindAll(member => routing.StateOf(member).IsGone && TakesNotices(member))))
            {
                Notify(silo);
            }
        }

        // This silo may be the dead one. After a long partition, gossip alone would take up to two minutes to find the others again.
        foreach (var silo in TakeInTurn(others.FindAll(member => routing.StateOf(member).Serves && member.State == MemberState.Suspect)))
        {
            node.Runtime.Pump.Tell((engine, now) => engine.Contact(now, silo.Instance));
        }
    }

    private static bool IsSender(RoutingSnapshot routing) => routing.View.Members
        .Where(member => routing.StateOf(member).Serves && TakesNotices(member))
        .Take(Senders)
        .Any(static member => member.IsLocal);

    /// <summary>Whether a member runs, and so sends and receives these notices.</summary>
    private static bool TakesNotices(ClusterMember member) => member.State == MemberState.Alive;

    private IEnumerable<ClusterMember> TakeInTurn(List<ClusterMember> silos)
    {
        var first = (long)_round * SilosPerRound;
        for (var i = 0; i < Math.Min(silos.Count, SilosPerRound); i++)
        {
            yield return silos[(int)((first + i) % silos.Count)];
        }
    }

    /// <summary>Uses a new connection, because an old one can wait for TCP's next retransmission after a cut.</summary>
    private void Notify(ClusterMember silo)
    {
        if (node.Transport.DialPrivate(silo.Endpoint) is { } connection)
        {
            connection.TrySend(new LivenessMessage(silo.Instance, IsDeathNotice: true).ToPacket(node.Header()));
            connection.Close(error: null);
        }
    }
}
