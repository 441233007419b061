using System.Text;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Tables;

namespace Gossip.Simulation.Registers;

/// <summary>
/// The agreement engines of several nodes, connected in memory with one clock. Messages take a random time, and gossip brings the notices of other nodes a
/// little later. Tests restart, cut off and stop nodes.
/// The same seed gives the same run.
/// </summary>
internal sealed class PaxosEngines(ulong seed = 1, IRegisterFormat? format = null)
{
    public static readonly TimeSpan Step = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan GossipDelay = TimeSpan.FromMilliseconds(200);
    private readonly SeededRandom _random = new(seed);
    private readonly PriorityQueue<Action, (Instant At, long Order)> _mail = new();
    private readonly HashSet<(int, int)> _cuts = [];
    private readonly HashSet<(int, int)> _cutLinks = [];
    private long _order;
    private Ticket _ticket;

    public Instant Now { get; private set; } = Instant.Zero + TimeSpan.FromHours(1);

    public PaxosCodec Codec { get; } = new(format ?? TableFormat.Instance);

    public SortedDictionary<int, ScriptedNode> Members { get; } = [];

    /// <summary>The probability that a notice reaches another node in one round of gossip.</summary>
    public double Hearing { get; init; } = 1;

    /// <summary>The most time that a message takes beyond its first millisecond.</summary>
    public TimeSpan Jitter { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>Changes the setup of every node.</summary>
    public Func<PaxosSetup, PaxosSetup> Configure { get; init; } = static setup => setup;

    /// <summary>Sees a node's outbox first. It may take messages out, and <see cref="Post"/> them in its own way.</summary>
    public Action<ScriptedNode>? Intercept { get; init; }

    public List<ClientResult> Results { get; } = [];

    public List<RegisterSurvey> Surveys { get; } = [];

    /// <summary>The nodes that shut down, with the seconds that they took.</summary>
    public List<(int Node, double Seconds)> Shutdowns { get; } = [];

    /// <summary>How often a change of the voters failed.</summary>
    public int FailedChanges { get; set; }

    public ScriptedNode this[int node] => Members[node];

    public static AcceptorId Acceptor(int node, int replica = 1) => BootstrapSetup.Acceptor(node, replica);

    /// <summary>Starts or restarts a node: with its storage if that is durable, and otherwise with empty storage.</summary>
    public ScriptedNode Start(int node, BootstrapPlan plan, bool isDurable = false, bool offersSeat = true, bool isClient = false, NodeEndpoint? at = null)
    {
        var before = Members.GetValueOrDefault(node);
        var life = (before?.Life ?? 0) + 1;
        var replica = isDurable ? 1 : life;
        var setup = BootstrapSetup.Founder(node, plan, isDurable, offersSeat, at, replica) with
        {
            Self = new NodeInstance(Acceptor(node).Node, (ulong)life),
            Format = format ?? TableFormat.Instance,
            IsClient = isClient,
            RandomSeed = _random.NextUInt64(),
            OpenCount = isDurable ? life : 0,
        };
        var disk = isDurable && before is not null ? before.Disk : new SimDisk(Codec);
        var member = new ScriptedNode(this, node, life, Configure(setup), disk);
        Members[node] = member;
        foreach (var other in Members.Values.Where(_ => Hearing < 1))
        {
            other.Heard.Remove(node); // it joins before its agreement starts, and its notices come later
            other.GossipAt = Now;
        }

        member.Engine.Start(Now);
        member.Drain();
        return member;
    }

    public void Stop(int node, PeerPresence presence = PeerPresence.Dead)
    {
        Members[node].Kill();
        Members[node].Presence = presence;
    }

    /// <summary>Shuts a node down as its host does. It stops when its engine allows it, or at the deadline.</summary>
    public void Leave(int node, double seconds = 8)
    {
        Members[node].LeavingSince = Now;
        Members[node].LeavesAt = Now + TimeSpan.FromSeconds(seconds);
        Members[node].Engine.BeginShutdown(Now);
        Members[node].Drain();
    }

    /// <summary>Separates the nodes of two sides, which then consider each other dead.</summary>
    public void Cut(int[] side, int[] other)
    {
        foreach (var a in side)
        {
            foreach (var b in other)
            {
                _cuts.UnionWith([(a, b), (b, a)]);
            }
        }
    }

    /// <summary>Cuts the link between two nodes. Gossip still passes through the others, so both are considered alive.</summary>
    public void CutLink(int one, int other) => _cutLinks.UnionWith([(one, other), (other, one)]);

    /// <summary>Ends a process on a host that keeps running, and refuses connections from then on.</summary>
    public void Kill(int node)
    {
        Stop(node);
        Members[node].RefusesConnections = true;
    }

    public void Heal()
    {
        _cuts.Clear();
        _cutLinks.Clear();
    }

    /// <summary>Lets a node that just started find the others only after some time, as when all start at once and look for each other.</summary>
    public void Meet(int node, double afterSeconds) => Members[node].MeetsAt = Now + TimeSpan.FromSeconds(afterSeconds);

    public void Run(TimeSpan time)
    {
        for (var end = Now + time; Now < end; Now = Next(end))
        {
            while (_mail.TryPeek(out var deliver, out var due) && due.At <= Now)
            {
                _mail.Dequeue();
                deliver();
            }

            foreach (var member in Members.Values.Where(member => member.IsUp))
            {
                if (Now >= member.GossipAt)
                {
                    member.GossipAt = Now + GossipDelay;
                    member.Engine.OnPeers(Now, Gossip(member));
                    member.Drain();
                }

                if (member.Engine.NextDeadline <= Now)
                {
                    member.Engine.OnTick(Now);
                    member.Drain();
                }

                if (Now >= member.LeavesAt || (member.Engine.MayStop && _random.Next(2) == 0))
                {
                    Shutdowns.Add((member.Node, (Now - member.LeavingSince).TotalSeconds));
                    Stop(member.Node, PeerPresence.Left);
                }
            }
        }
    }

    public void Run(double seconds) => Run(TimeSpan.FromSeconds(seconds));

    /// <summary>The next step at which something is due, or the last one. The steps between would change nothing, and quiet clusters have many.</summary>
    private Instant Next(Instant end)
    {
        var due = _mail.TryPeek(out _, out var mail) ? Instant.Min(mail.At, end) : end;
        foreach (var member in Members.Values)
        {
            if (member.IsUp)
            {
                due = member.Engine.MayStop ? Now : Instant.Min(Instant.Min(due, member.Engine.NextDeadline), Instant.Min(member.GossipAt, member.LeavesAt));
            }
        }

        return Now + (Step * Math.Max(1, ((due - Now + Step).Ticks - 1) / Step.Ticks));
    }

    /// <summary>Has a node change the register; the call has as long as that.</summary>
    public ClientResult Change(int node, ReadOnlyMemory<byte> body, double seconds = 5) => Await(BeginChange(node, body, seconds), seconds);

    public TableState? Read(int node, double seconds = 5) => (TableState?)Await(BeginRead(node, seconds), seconds).Value?.State;

    /// <summary>Starts a change of the register on a node. The result appears in <see cref="Results"/> under the returned ticket.</summary>
    public Ticket BeginChange(int node, ReadOnlyMemory<byte> body, double seconds)
    {
        Members[node].Engine.Change(Now, NextTicket(), body, Now + TimeSpan.FromSeconds(seconds));
        Members[node].Drain();
        return _ticket;
    }

    /// <summary>Starts a read of the register on a node.</summary>
    public Ticket BeginRead(int node, double seconds)
    {
        Members[node].Engine.Read(Now, NextTicket(), Now + TimeSpan.FromSeconds(seconds));
        Members[node].Drain();
        return _ticket;
    }

    /// <summary>Has an operator recover the register at a node. What became of it comes in <see cref="Surveys"/>.</summary>
    public Ticket Recover(int node)
    {
        Members[node].Engine.Recover(Now, NextTicket());
        Members[node].Drain();
        return _ticket;
    }

    /// <summary>Adds a row at the table's version.</summary>
    public bool Insert(int node, string key)
    {
        var version = Read(node)?.Version ?? default;
        var result = Change(node, TableFormat.Encode(new InsertRow(version, key, Encoding.UTF8.GetBytes(key), IsTerminal: false, Floor: 0)));
        return result.Status == ClientStatus.Done && TableFormat.TryReadResult(result.Result.Span, out var answer) && answer.Outcome == TableOutcome.Done;
    }

    public string Keys(int node) => Read(node) is { } table ? string.Join(' ', table.Rows.Keys) : "?";

    public bool Saw(int node, PaxosEventKind kind) => Members[node].Events.Exists(happened => happened.Kind == kind);

    private bool HaveMet(ScriptedNode one, ScriptedNode other) => one == other || Now >= Instant.Max(one.MeetsAt, other.MeetsAt);

    private bool Reaches(ScriptedNode from, ScriptedNode to) =>
        !_cuts.Contains((from.Node, to.Node)) && !_cutLinks.Contains((from.Node, to.Node)) && HaveMet(from, to);

    private ClientResult Await(Ticket ticket, double seconds)
    {
        for (var end = Now + TimeSpan.FromSeconds(seconds + 1); Now < end && !Results.Exists(result => result.Ticket == ticket);)
        {
            Run(Step);
        }

        return Results.Find(result => result.Ticket == ticket)!;
    }

    /// <summary>Sends a message, which arrives later unless a fault prevents it.</summary>
    public void Post(ScriptedNode from, NodeId to, Action<ScriptedNode> deliver)
    {
        var target = Members.Values.FirstOrDefault(member => member.Self.Id == to);
        if (target is null)
        {
            return;
        }

        var life = from.Life;
        _mail.Enqueue(
            () =>
            {
                var there = Members[target.Node];
                if (there.RefusesConnections)
                {
                    from.RefusedBy.Add(there.Node);
                }
                else if (there.IsUp && from.Life == life && Reaches(from, there))
                {
                    deliver(there);
                    there.Drain();
                }
            },
            (Now + TimeSpan.FromMilliseconds(1) + _random.NextDuration(Jitter), _order++));
    }

    /// <summary>The other nodes as a node knows them, with the last notice of each.</summary>
    private IEnumerable<PaxosPeer> Gossip(ScriptedNode member)
    {
        foreach (var other in Members.Values.Where(other => other.Node != member.Node && HaveMet(member, other)))
        {
            var isHeard = !_cuts.Contains((member.Node, other.Node));
            if (Hearing < 1 && !other.IsUp && !Members.Values.Any(third => third.IsUp && third.Heard.ContainsKey(other.Node)))
            {
                continue; // no running node remembers it
            }

            if (isHeard && (Hearing >= 1 || _random.NextDouble() < Hearing))
            {
                member.Heard[other.Node] = new PaxosPeer(
                    other.Self.Id, other.Setup.Address, other.IsUp ? PeerPresence.Present : other.Presence, other.Announcement);
            }

            if (member.Heard.TryGetValue(other.Node, out var heard))
            {
                var isRefusing = (!isHeard || !heard.IsPresent) && member.RefusedBy.Contains(other.Node);
                member.RefusedBy.RemoveWhere(node => node == other.Node && !isRefusing);
                yield return heard with { Presence = isHeard ? heard.Presence : PeerPresence.Dead, IsRefusing = isRefusing };
            }
            else if (isHeard && other.IsUp)
            {
                yield return new PaxosPeer(other.Self.Id, other.Setup.Address, PeerPresence.Present, null); // it joined, and its notice is on the way
            }
        }
    }

    private Ticket NextTicket()
    {
        _ticket = _ticket.Next();
        return _ticket;
    }
}
