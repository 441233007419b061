using Gossip.Coordination;
using Gossip.Paxos;

namespace Gossip.World;

/// <summary>
/// Records how much the network and the machines have let each holder do before it lost its lock. The unit is a step: the holder reaches a majority of the
/// voters, and it and each voter in its reach have run once. Each message of a renewal takes at most one step.
/// </summary>
internal sealed class RenewalPaths
{
    /// <summary>A voter receives the request, that voter flushes its vote, and the proposer receives the vote.</summary>
    private const int StepsOfRound = 3;

    /// <summary>The holder sends, asks another voter and receives, and a voter receives. One round decides the renewal.</summary>
    private const int StepsOfRenewal = 4 + StepsOfRound;

    /// <summary>A new coordinator first needs two further rounds: a prepare, and an unfinished accept.</summary>
    private const int StepsAfterTakeover = StepsOfRenewal + (2 * StepsOfRound);

    /// <summary>The time from the first renewal that is due until the holder gives up its locks.</summary>
    private static readonly TimeSpan RenewalTime =
        (CoordinationLimits.DefaultLeaseTime * LeaseValidity.UsableFraction) - new LeaseTiming(CoordinationLimits.DefaultLeaseTime).RenewalPeriod;

    /// <summary>A second to notice that a connection is stalled, and a second to dial. A longer backoff does not excuse a node that keeps waiting.</summary>
    private static readonly TimeSpan LongestBackoff = TimeSpan.FromSeconds(2);

    private readonly NodeWorld _world;
    private readonly NetworkCluster _cluster;
    private readonly List<NodeProcess> _voters;
    private readonly Dictionary<NodeProcess, Holder> _holders;
    private readonly Dictionary<(NodeProcess Holder, NodeProcess Voter), TimeSpan> _lastCutAt = [];
    private Ballot _highestBallot;
    private TimeSpan? _takeoverAt;

    public RenewalPaths(NodeWorld world, NetworkCluster cluster)
    {
        _world = world;
        _cluster = cluster;
        _voters = cluster.Voters;
        _holders = cluster.Members.ToDictionary(static member => member, static _ => new Holder());
        _highestBallot = FindHighestBallot();
        world.Happened += NoteTakeover;
        world.Happened += () => cluster.Members.ForEach(Record);
    }

    /// <summary>Fails if one of the members has lost its lock. That is a known limit only if none of them had the steps for a renewal.</summary>
    public void DemandLocks(IEnumerable<NodeProcess> members)
    {
        if (members.Where(member => !_cluster.HoldsLock(member)).MaxBy(member => _holders[member].Steps.Count) is not { } robbed)
        {
            return;
        }

        var steps = _holders[robbed].Steps.Count;
        if (steps < (_holders[robbed].HasMetTakeover ? StepsAfterTakeover : StepsOfRenewal))
        {
            _world.Causes.Add(KnownLimit.NoPathForRenewal);
        }

        throw new ViolationException("locks-stay", $"the healthy {robbed} has lost its lock, with a path for {steps} steps ({_world.Result})");
    }

    private Ballot FindHighestBallot() =>
        _voters.Max(static voter => voter.Node.CoordinationOrNull?.Host?.Register.Engine.Acceptor.PromisedBallot ?? default);

    private void NoteTakeover()
    {
        if (FindHighestBallot() is var ballot && ballot > _highestBallot)
        {
            (_highestBallot, _takeoverAt) = (ballot, _world.Time.Now);
        }
    }

    private void Record(NodeProcess member)
    {
        if (!_cluster.HoldsLock(member))
        {
            return;
        }

        var holder = _holders[member];
        holder.HasMetTakeover = _world.Time.Now - _takeoverAt <= RenewalTime;
        while (holder.Steps.TryPeek(out var oldest) && _world.Time.Now - oldest > RenewalTime)
        {
            holder.Steps.Dequeue();
        }

        foreach (var voter in _voters.Where(voter => IsCut(member, voter)))
        {
            _lastCutAt[(member, voter)] = _world.Time.Now;
        }

        // Any voter that backs off may be the coordinator, and nodes rightly wait for it after an outage. A voter behind a cut is no excuse.
        var reached = _voters.FindAll(voter => !IsCut(member, voter));
        if (reached.Count <= _voters.Count / 2 || reached.Exists(voter => IsBackingOff(member, voter)))
        {
            return;
        }

        holder.HaveRun.UnionWith(reached.Append(member).Where(static process => !process.Time.IsPaused));
        if (holder.HaveRun.IsSupersetOf(reached.Append(member)) && holder.MayStep(_world.Time.Now))
        {
            holder.Steps.Enqueue(_world.Time.Now);
            holder.HaveRun.Clear();
        }
    }

    private bool IsCut(NodeProcess member, NodeProcess voter) =>
        _world.Network.IsCut(member.Machine, voter.Machine) || _world.Network.IsCut(voter.Machine, member.Machine);

    /// <summary>Whether connections wait for a retransmission after a cut, and none has delivered in one of the directions yet.</summary>
    private bool IsBackingOff(NodeProcess member, NodeProcess voter)
    {
        if (!_lastCutAt.TryGetValue((member, voter), out var cutAt) || _world.Time.Now - cutAt >= LongestBackoff)
        {
            return false;
        }

        var network = _world.Network;
        var hasDelivered = network.DeliveredAt.GetValueOrDefault((member.Machine, voter.Machine)) > cutAt
            && network.DeliveredAt.GetValueOrDefault((voter.Machine, member.Machine)) > cutAt;
        return !hasDelivered && network.LinesOf(member.Machine).Intersect(network.LinesOf(voter.Machine)).Any(static line => line.IsStuck);
    }

    private sealed class Holder
    {
        /// <summary>A message and a flush take this long even if no process pauses.</summary>
        private static readonly TimeSpan ShortestStep = TimeSpan.FromMilliseconds(10);

        /// <summary>When the steps of the last <see cref="RenewalTime"/> ended. They stay as they are when the lock is lost.</summary>
        public Queue<TimeSpan> Steps { get; } = [];

        /// <summary>Whether a voter has begun a takeover in the time of the <see cref="Steps"/>.</summary>
        public bool HasMetTakeover { get; set; }

        /// <summary>The processes that have run in the present step.</summary>
        public HashSet<NodeProcess> HaveRun { get; } = [];

        public bool MayStep(TimeSpan now) => now - Steps.LastOrDefault() >= ShortestStep;
    }
}
