using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Primitives;
using Gossip.Simulation.Registers;
using Gossip.Tables;
using Gossip.Tests.Wire;
using Gossip.Wire;

namespace Gossip.Tests.Hostile;

/// <summary>
/// A scenario of four nodes of <see cref="PaxosEngines"/> that exchange encoded packets: they bootstrap a table, change it, read it and change its voters.
/// A test can intercept each packet and each notice. A packet takes one step.
/// </summary>
internal sealed class PaxosWire
{
    private const int Founders = 3;
    private const int Nodes = 4;
    private static readonly TimeSpan Period = 10 * PaxosEngines.Step;
    private static readonly TimeSpan Timeout = 1500 * PaxosEngines.Step;

    private readonly PaxosEngines _cluster;
    private readonly PaxosTransport[] _links = new PaxosTransport[Nodes];
    private readonly PaxosAnnouncement?[] _told = new PaxosAnnouncement?[Nodes];
    private readonly Queue<ulong>[] _turns = [.. Enumerable.Range(0, Nodes).Select(_ => new Queue<ulong>())];
    private Ticket _ticket;

    public PaxosWire(ulong seed)
    {
        _cluster = new PaxosEngines(seed)
        {
            Jitter = TimeSpan.Zero,
            Intercept = SendAsPackets,
            Configure = static setup => setup with
            {
                VoterTiming = new VoterTiming { Period = Period },
                BootstrapTiming = new BootstrapTiming { MissingNodesTimeout = TimeSpan.Zero, NoticeTimeout = TimeSpan.Zero, Stagger = Period },
            },
        };
        for (var index = 0; index < Nodes; index++)
        {
            _cluster.Start(index, index < Founders ? BootstrapSetup.Listed(Founders) : BootstrapPlan.Never, isDurable: index < Founders);
            _links[index] = new PaxosTransport(new StubContext(), _cluster[index].Setup.Self, TableFormat.Instance, NodeTable.Role); // it only reads
        }
    }

    /// <summary>Sees a packet before the node does; its bytes go to <see cref="Deliver"/> as often as it likes.</summary>
    public Action<int, int, byte[]> BeforePacket { get; set; } = (_, _, _) => { };

    /// <summary>The same for notices, which nodes send by gossip.</summary>
    public Action<int, int, byte[]> BeforeNotice { get; set; } = (_, _, _) => { };

    /// <summary>Sets the node that a packet claims to come from, given its receiver and its real sender.</summary>
    public Func<int, int, byte[], int> Claims { get; set; } = (_, from, _) => from;

    public int Decided => _cluster.Results.Count(result => result.Status == ClientStatus.Done);

    public long Epoch => _cluster.Members.Values.Max(node => node.Engine.Configuration?.Epoch ?? 0);

    private Instant Now => _cluster.Now;

    /// <summary>Hands a packet to a node. False when the node cannot read it.</summary>
    public bool Deliver(int to, int from, ReadOnlySpan<byte> packet)
    {
        var node = _cluster[to];
        var sender = _cluster[from].Setup.Self.Id;
        if (_links[to].Read(packet, sender) is not { } message)
        {
            return false;
        }

        switch (message.Body)
        {
            case AcceptorRequest request:
                node.Engine.OnRequest(Now, new NodeInstance(sender, message.Generation), request);
                break;
            case AcceptorReply reply:
                node.Engine.OnReply(Now, sender, reply);
                break;
            case Proposal proposal:
                node.Engine.OnProposal(Now, proposal);
                break;
            case ProposalAnswer answer:
                node.Engine.OnAnswer(Now, sender, answer);
                break;
            case TurnMessage turn:
                node.Engine.Turns.OnMessage(Now, sender, turn);
                break;
        }

        node.Drain();
        return true;
    }

    /// <summary>Delivers a notice that another node sends by gossip. False when it cannot be read.</summary>
    public bool Tell(int to, int from, ReadOnlySpan<byte> notice)
    {
        var read = PaxosAnnouncement.Read(notice);
        var (node, sender) = (_cluster[to], _cluster[from].Setup);
        node.Heard[from] = new PaxosPeer(sender.Self.Id, sender.Address, PeerPresence.Present, read);
        node.Engine.OnPeers(Now, node.Heard.Values);
        node.Drain();
        return read is not null;
    }

    /// <summary>Runs all nodes for some milliseconds with random calls.</summary>
    public void Run(int step)
    {
        _cluster.Run(PaxosEngines.Step);
        foreach (var node in _cluster.Members.Values)
        {
            Gossip(node);
            Use(node, step);
            node.Drain();
        }
    }

    private void Gossip(ScriptedNode node)
    {
        if (ReferenceEquals(node.Engine.Announcement, _told[node.Node]))
        {
            return;
        }

        _told[node.Node] = node.Engine.Announcement;
        var bytes = node.Engine.Announcement.Encode();
        for (var to = 0; to < Nodes; to++)
        {
            if (to != node.Node)
            {
                BeforeNotice(to, node.Node, bytes);
                Tell(to, node.Node, bytes);
            }
        }
    }

    private void Use(ScriptedNode node, int step)
    {
        const int Kinds = 5;
        const int Leaves = 120;
        const int Returns = 220;
        switch ((step + node.Node) % Kinds)
        {
            case 0:
                var version = (node.Engine.Known?.State as TableState)?.Version ?? default;
                node.Engine.Change(
                    Now, NextTicket(), TableFormat.Encode(new InsertRow(version, $"row-{_ticket}", new byte[8], IsTerminal: false, Floor: 0)), Now + Timeout);
                break;
            case 1:
                node.Engine.Read(Now, NextTicket(), Now + Timeout);
                break;
            case 2:
                node.Engine.Turns.Request(Now, NextTicket(), Now + Timeout);
                break;
            case 3 when _turns[node.Node].TryDequeue(out var turn):
                node.Engine.Turns.End(turn);
                break;
            case 4:
                node.Engine.Survey(Now, NextTicket());
                break;
        }

        if (node.Node == 0 && step is Leaves or Returns)
        {
            node.Engine.OfferVote(Now, offers: step == Returns);
        }
    }

    private void SendAsPackets(ScriptedNode node)
    {
        var (outbox, self) = (node.Outbox, node.Setup.Self);
        (NodeId To, MessageKind Kind, ulong Life, byte[] Body)[] said =
        [
            .. outbox.Requests.Select(item => (item.To, MessageKind.AcceptorRequest, self.Generation, PaxosFormat.Encode(item.Request))),
            .. outbox.Replies.Where(item => item.Reply is not null)
                .Select(item => (item.To.Id, MessageKind.AcceptorReply, item.To.Generation, PaxosFormat.Encode(item.Reply!))),
            .. outbox.Proposals.Select(item => (item.To, MessageKind.Proposal, self.Generation, ProposalFormat.Encode(item.Proposal))),
            .. outbox.Answers.Select(item => (item.Id.Session.Id, MessageKind.ProposalAnswer, item.Id.Session.Generation, ProposalFormat.Encode(item))),
            .. outbox.Turns.Select(item => (item.To, MessageKind.Turn, item.Message.Turn.Owner.Generation, item.Message.Encode())),
        ];
        outbox.Requests.Clear();
        outbox.Replies.Clear();
        outbox.Proposals.Clear();
        outbox.Answers.Clear();
        foreach (var (to, kind, life, body) in said)
        {
            var packet = PaxosPacket.Write(
                new PacketHeader(PacketHeader.CurrentVersion, PacketKind.Paxos, 0, GoldenPackets.Cluster, self), kind, life, body);
            _cluster.Post(node, to, there =>
            {
                BeforePacket(there.Node, node.Node, packet);
                Deliver(there.Node, Claims(there.Node, node.Node, packet), packet);
            });
        }

        foreach (var (_, number) in outbox.GrantedTurns)
        {
            _turns[node.Node].Enqueue(number);
        }

        _ = node.Engine.Diagnosis.DescribeUnavailability(Now); // the diagnosis of such a state must not fail, either
    }

    private Ticket NextTicket()
    {
        _ticket = _ticket.Next();
        return _ticket;
    }
}
