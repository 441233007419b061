using System.Text;
using Gossip.Agreement;
using Gossip.Primitives;
using Gossip.Tables;

namespace Gossip.Simulation.Registers;

/// <summary>
/// The agreement engines of several nodes, connected in memory with one clock. Messages take a random time, and gossip brings the notices of other nodes a
/// little later. Tests restart, cut off and stop nodes.
/// The same seed gives the same run.
/// </summary>
internal sealed class AgreementEngines(ulong seed = 1, IRegisterFormat? format = null)
{
    public static readonly TimeSpan Step = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan GossipDelay = TimeSpan.FromMilliseconds(200);
    private readonly SeededRandom _random = new(seed);
    private readonly IRegisterFormat _format = format ?? TableFormat.Instance;
    private readonly PriorityQueue<Action, (Instant At, long Order)> _mail = new();
    private readonly HashSet<(int, int)> _cuts = [];
    private readonly HashSet<(int, int)> _cutLinks = [];
    private long _order;
    private Ticket _ticket;

    public Instant Now { get; private set; } = Instant.Zero + TimeSpan.FromHours(1);

    public SortedDictionary<int, Member> Members { get; } = [];

    /// <summary>The probability that a notice reaches another node in one round of gossip.</summary>
    public double Hearing { get; init; } = 1;

    /// <summary>The most time that a message takes beyond its first millisecond.</summary>
    public TimeSpan Jitter { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>Changes the setup of every node.</summary>
    public Func<AgreementSetup, AgreementSetup> Configure { get; init; } = static setup => setup;

    /// <summary>Sees a node's outbox first. It may take messages out, and <see cref="Post"/> them in its own way.</summary>
    public Action<Member>? Intercept { get; init; }

    public List<ClientResult> Results { get; } = [];

    public List<RegisterSurvey> Surveys { get; } = [];

    /// <summary>The nodes that shut down, with the seconds that they took.</summary>
    public List<(int Node, double Seconds)> Shutdowns { get; } = [];

    /// <summary>How often a change of the voters failed.</summary>
    public int FailedChanges { get; private set; }

    public Member this[int node] => Members[node];

    public static AcceptorId Acceptor(int node, int replica = 1) => BootstrapSetup.Acceptor(node, replica);

    /// <summary>Starts or restarts a node: with its storage if that is durable, and otherwise with empty storage.</summary>
    public Member Start(int node, BootstrapPlan plan, bool isDurable = false, bool offersSeat = true, bool isClient = false, NodeEndpoint? at = null)
    {
        var before = Members.GetValueOrDefault(node);
        var life = (before?.Life ?? 0) + 1;
        var replica = isDurable ? 1 : life;
        var setup = BootstrapSetup.Founder(node, plan, isDurable, offersSeat, at, replica) with
        {
            Self = new NodeInstance(Acceptor(node).Node, (ulong)life),
            Format = _format,
            IsClient = isClient,
            RandomSeed = _random.NextUInt64(),
            OpenCount = isDurable ? life : 0,
        };
        var member = new Member(node, life, Configure(setup), isDurable ? before?.Log ?? [] : []);
        Members[node] = member;
        foreach (var other in Members.Values.Where(_ => Hearing < 1))
        {
            other.Heard.Remove(node); // it joins before its agreement starts, and its notices come later
            other.GossipAt = Now;
        }

        member.Engine.Start(Now);
        CarryOut(member);
        return member;
    }

    public void Stop(int node, PeerPresence presence = PeerPresence.Dead)
    {
        Members[node].IsRunning = false;
        Members[node].Presence = presence;
    }

    /// <summary>Shuts a node down as its host does. It stops when its engine allows it, or at the deadline.</summary>
    public void Leave(int node, double seconds = 8)
    {
        Members[node].LeavingSince = Now;
        Members[node].LeavesAt = Now + TimeSpan.FromSeconds(seconds);
        Members[node].Engine.BeginShutdown(Now);
        CarryOut(Members[node]);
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

            foreach (var member in Members.Values.Where(member => member.IsRunning))
            {
                if (Now >= member.GossipAt)
                {
                    member.GossipAt = Now + GossipDelay;
                    member.Engine.OnPeers(Now, Gossip(member));
                    CarryOut(member);
                }

                if (member.Engine.NextDeadline <= Now)
                {
                    member.Engine.OnTick(Now);
                    CarryOut(member);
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
            if (member.IsRunning)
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
        CarryOut(Members[node]);
        return _ticket;
    }

    /// <summary>Starts a read of the register on a node.</summary>
    public Ticket BeginRead(int node, double seconds)
    {
        Members[node].Engine.Read(Now, NextTicket(), Now + TimeSpan.FromSeconds(seconds));
        CarryOut(Members[node]);
        return _ticket;
    }

    /// <summary>Has an operator recover the register at a node. What became of it comes in <see cref="Surveys"/>.</summary>
    public Ticket Recover(int node)
    {
        Members[node].Engine.Recover(Now, NextTicket());
        CarryOut(Members[node]);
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

    public bool Saw(int node, AgreementEventKind kind) => Members[node].Events.Exists(happened => happened.Kind == kind);

    public void CarryOut(Member member)
    {
        Intercept?.Invoke(member);
        var outbox = member.Outbox;
        var (requests, replies, proposals, answers) = (outbox.Requests.ToList(), outbox.Replies.ToList(), outbox.Proposals.ToList(), outbox.Answers.ToList());
        Results.AddRange(outbox.Results);
        Surveys.AddRange(outbox.Surveys);
        member.Events.AddRange(outbox.Events);
        FailedChanges += outbox.Events.Count(happened => happened.Kind == AgreementEventKind.ReconfigurationFailed);
        outbox.Clear();
        foreach (var (to, request) in requests)
        {
            Post(member, to, there => there.Engine.OnRequest(Now, member.Setup.Self, Copy(request)));
        }

        foreach (var reply in member.HasHungDisk ? [] : replies)
        {
            if (reply.Record is { } record)
            {
                member.Log.Add(record);
            }

            if (reply.Reply is { } answer)
            {
                Post(member, reply.To.Id, there =>
                {
                    if (there.Setup.Self == reply.To)
                    {
                        there.Engine.OnReply(Now, member.Setup.Self.Id, Copy(answer));
                    }
                });
            }
        }

        foreach (var (to, proposal) in proposals)
        {
            Post(member, to, there => there.Engine.OnProposal(Now, proposal));
        }

        foreach (var answer in answers)
        {
            Post(member, answer.Id.Session.Id, there => there.Engine.OnAnswer(Now, member.Setup.Self.Id, answer));
        }
    }

    private bool HaveMet(Member one, Member other) => one == other || Now >= Instant.Max(one.MeetsAt, other.MeetsAt);

    private ClientResult Await(Ticket ticket, double seconds)
    {
        for (var end = Now + TimeSpan.FromSeconds(seconds + 1); Now < end && !Results.Exists(result => result.Ticket == ticket);)
        {
            Run(Step);
        }

        return Results.Find(result => result.Ticket == ticket)!;
    }

    private AcceptorRequest Copy(AcceptorRequest request) =>
        new AgreementFormat(new ValueFormat(_format)).TryRead(AgreementFormat.Encode(request), out AcceptorRequest read)
            ? read
            : throw new InvalidDataException($"{request} is not read as it was written.");

    private AcceptorReply Copy(AcceptorReply reply) =>
        new AgreementFormat(new ValueFormat(_format)).TryRead(AgreementFormat.Encode(reply), out AcceptorReply read)
            ? read
            : throw new InvalidDataException($"{reply} is not read as it was written.");

    /// <summary>Sends a message, which arrives later unless a fault prevents it.</summary>
    public void Post(Member from, NodeId to, Action<Member> deliver)
    {
        var target = Members.Values.FirstOrDefault(member => member.Setup.Self.Id == to);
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
                else if (there.IsRunning && from.Life == life && !_cuts.Contains((from.Node, there.Node))
                    && !_cutLinks.Contains((from.Node, there.Node)) && HaveMet(from, there))
                {
                    deliver(there);
                    CarryOut(there);
                }
            },
            (Now + TimeSpan.FromMilliseconds(1) + _random.NextDuration(Jitter), _order++));
    }

    /// <summary>The other nodes as a node knows them, with the last notice of each.</summary>
    private IEnumerable<AgreementPeer> Gossip(Member member)
    {
        foreach (var other in Members.Values.Where(other => other.Node != member.Node && HaveMet(member, other)))
        {
            var isHeard = !_cuts.Contains((member.Node, other.Node));
            if (Hearing < 1 && !other.IsRunning && !Members.Values.Any(third => third.IsRunning && third.Heard.ContainsKey(other.Node)))
            {
                continue; // no running node remembers it
            }

            if (isHeard && (Hearing >= 1 || _random.NextDouble() < Hearing))
            {
                member.Heard[other.Node] = new AgreementPeer(
                    other.Setup.Self.Id, other.Setup.Address, other.IsRunning ? PeerPresence.Present : other.Presence, other.Notice);
            }

            if (member.Heard.TryGetValue(other.Node, out var heard))
            {
                var isRefusing = (!isHeard || !heard.IsPresent) && member.RefusedBy.Contains(other.Node);
                member.RefusedBy.RemoveWhere(node => node == other.Node && !isRefusing);
                yield return heard with { Presence = isHeard ? heard.Presence : PeerPresence.Dead, IsRefusing = isRefusing };
            }
            else if (isHeard && other.IsRunning)
            {
                yield return new AgreementPeer(other.Setup.Self.Id, other.Setup.Address, PeerPresence.Present, null); // it joined, and its notice is on the way
            }
        }
    }

    private Ticket NextTicket()
    {
        _ticket = _ticket.Next();
        return _ticket;
    }

    internal sealed class Member
    {
        private readonly NoticeCopy _notice = new();

        public Member(int node, int life, AgreementSetup setup, List<AcceptorRecord> log)
        {
            (Node, Life, Setup, Log) = (node, life, setup, log);
            var acceptor = new Acceptor(setup.Acceptor);
            foreach (var record in log)
            {
                acceptor.Apply(record);
            }

            Engine = new AgreementEngine(setup, acceptor, Outbox);
        }

        public int Node { get; }

        public int Life { get; }

        public AgreementSetup Setup { get; }

        public List<AcceptorRecord> Log { get; }

        public AgreementOutbox Outbox { get; } = new();

        public AgreementEngine Engine { get; }

        public List<AgreementEvent> Events { get; } = [];

        /// <summary>Its notice, as the other nodes read it.</summary>
        public AgreementNotice? Notice => _notice.Of(Engine.Notice);

        public Dictionary<int, AgreementPeer> Heard { get; } = [];

        public bool IsRunning { get; set; } = true;

        public PeerPresence Presence { get; set; } = PeerPresence.Dead;

        /// <summary>The deadline of its shutdown.</summary>
        public Instant LeavesAt { get; set; } = Instant.Never;

        public Instant LeavingSince { get; set; }

        /// <summary>The time at which it and the other nodes find each other.</summary>
        public Instant MeetsAt { get; set; }

        /// <summary>Whether its host, or a firewall before it, reports that no process listens.</summary>
        public bool RefusesConnections { get; set; }

        /// <summary>The nodes that have refused a connection of this one since it last heard of them.</summary>
        public HashSet<int> RefusedBy { get; } = [];

        /// <summary>Its storage does not answer.</summary>
        public bool HasHungDisk { get; set; }

        public Instant GossipAt { get; set; }
    }
}
