using System.Collections.Immutable;
using Gossip.Agreement;
using Gossip.Simulation.Registers;

namespace Gossip.Simulation.Coordination;

/// <content>The setup of a node, and the members that it knows by gossip.</content>
internal sealed partial class CoordinationNode
{
    private static readonly long GossipPatience = TimeSpan.FromSeconds(2).Ticks;

    private readonly Dictionary<int, (AgreementPeer Peer, long At)> _heard = [];
    private readonly NoticeCopy _notice = new();

    /// <summary>
    /// Gets the other members as gossip reports them: the present state of a node that can be reached, and the last known state of any other.
    /// </summary>
    private IEnumerable<AgreementPeer> Peers()
    {
        foreach (var other in world.Nodes.Where(other => other != this && other.Life > 0))
        {
            if (other is { IsUp: true, IsPaused: false } && !world.IsCut(other.Index, Index))
            {
                _heard[other.Index] = (new AgreementPeer(other.Id, other.Address, PeerPresence.Present, other._notice.Of(other.Engine.Notice)), world.Now);
            }

            if (_heard.TryGetValue(other.Index, out var heard))
            {
                yield return world.Now - heard.At < GossipPatience ? heard.Peer : heard.Peer with { Presence = PeerPresence.Dead };
            }
        }
    }

    private AgreementSetup Setup(AcceptorId acceptor) => new()
    {
        Self = Self,
        Acceptor = acceptor,
        Address = Address,
        Cluster = "simulated",
        Format = world.States,
        Maintenance = world.Bug.Keeper(Counts),
        Answerer = new BugAnswerer(world.Bug),
        Bootstrap = new BootstrapPlan(BootstrapMode.Listed, world.Nodes.Take(Math.Min(3, world.Nodes.Count)).Select(node => node.Address).ToImmutableArray()),
        IsDurable = world.Setup.IsDurable,
        OpenCount = Life,
        RandomSeed = world.Random.NextUInt64(),
        BootstrapTiming = new BootstrapTiming
        {
            MissingNodesTimeout = TimeSpan.FromSeconds(1),
            NoticeTimeout = TimeSpan.FromSeconds(0.5),
            VolatileStartDelay = TimeSpan.Zero,
        },
        VoterTiming = new VoterTiming
        {
            Period = TimeSpan.FromMilliseconds(500),
            DurableTimeout = TimeSpan.FromSeconds(20),
            VolatileTimeout = TimeSpan.FromSeconds(5),
        },
        SuccessionTiming = new SuccessionTiming
        {
            LossDelay = TimeSpan.FromSeconds(1),
            MissingDelay = TimeSpan.FromSeconds(3),
            RecoveryDelay = TimeSpan.FromSeconds(8),
        },
    };
}
