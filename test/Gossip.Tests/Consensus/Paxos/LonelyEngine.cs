using System.Collections.Immutable;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Tables;
using static Gossip.Simulation.Registers.BootstrapSetup;

namespace Gossip.Tests.Paxos;

/// <summary>One engine whose store has a register. The test provides the messages of all other nodes.</summary>
internal sealed class LonelyEngine
{
    private readonly PaxosSetup _setup;
    private Ticket _ticket;

    /// <param name="node">The number of the node. Nodes 0, 1 and 2 vote.</param>
    /// <param name="hasSeat">Whether its store contains the register.</param>
    /// <param name="then">Changes its store before the engine starts.</param>
    /// <param name="life">The number of the start of the node. It is the random seed.</param>
    /// <param name="isDurable">Whether the nodes have data directories. Only without them do they recover by themselves.</param>
    public LonelyEngine(int node, bool hasSeat = true, Action<Acceptor>? then = null, ulong life = 1, bool isDurable = true)
    {
        _setup = Founder(node, Listed(3), isDurable) with { Format = TableFormat.Instance, RandomSeed = life };
        var acceptor = new Acceptor(_setup.Acceptor);
        if (hasSeat)
        {
            acceptor.Apply(new InstallRecord(Ballot.None, Value));
        }

        then?.Invoke(acceptor);
        Engine = new PaxosEngine(_setup, acceptor, Outbox);
        Engine.Start(Now);
    }

    public static HistoryId HistoryId { get; } = new(new Guid(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11), Guid.Empty, 0);

    public static Configuration Seats { get; } = Configuration.Of(1, [Acceptor(0), Acceptor(1), Acceptor(2)]);

    public static RegisterValue Value { get; } = new()
    {
        HistoryId = HistoryId,
        Configuration = Seats,
        Position = Position.Origin([Acceptor(0)]),
        Sessions = Sessions.None,
        State = TableState.Empty,
    };

    public Instant Now { get; private set; } = Instant.Zero + TimeSpan.FromHours(1);

    public PaxosOutbox Outbox { get; } = new();

    public PaxosEngine Engine { get; }

    /// <summary>A member that is here and belongs to the register.</summary>
    public static PaxosPeer Here(int node, int store = 1, Configuration? tells = null, HistoryId? historyId = null) =>
        Peer(Founder(node, Listed(3), replica: store)) is var peer
            ? peer with { Announcement = peer.Announcement! with { HistoryId = historyId ?? HistoryId, Configuration = tells } }
            : peer;

    public static PaxosPeer Gone(int node) => Here(node) with { Presence = PeerPresence.Dead };

    public void Hears(params PaxosPeer[] peers) => Engine.OnPeers(Now, _setup.IsDurable ? peers : peers.Select(InMemory));

    public void Wait(double seconds)
    {
        for (var end = Now + TimeSpan.FromSeconds(seconds); Now < end;)
        {
            Now += TimeSpan.FromMilliseconds(50);
            if (Engine.NextDeadline <= Now)
            {
                Engine.OnTick(Now);
            }
        }
    }

    /// <summary>Waits while what the engine asks of its own acceptor, and the answer, arrive.</summary>
    public void Converse(double seconds)
    {
        for (var end = Now + TimeSpan.FromSeconds(seconds); Now < end;)
        {
            Wait(0.05);
            var requests = Outbox.Requests.Where(item => item.To == _setup.Self.Id).ToList();
            Outbox.Requests.Clear();
            requests.ForEach(item => Engine.OnRequest(Now, _setup.Self, item.Request));
            var replies = Outbox.Replies.Where(reply => reply.To == _setup.Self && reply.Reply is not null).ToList();
            Outbox.Replies.Clear();
            replies.ForEach(reply => Engine.OnReply(Now, _setup.Self.Id, reply.Reply!));
        }
    }

    /// <summary>Requests a survey, and returns the requests to the other nodes.</summary>
    public ImmutableArray<RegisterCopyRequest> Survey(bool recovers)
    {
        Outbox.Clear();
        if (recovers)
        {
            Engine.Recover(Now, NextTicket());
        }
        else
        {
            Engine.Survey(Now, NextTicket());
        }

        Wait(0.1);
        return [.. Outbox.Requests.Select(item => item.Request).OfType<RegisterCopyRequest>()];
    }

    /// <summary>The register that the engine announces.</summary>
    public RegisterCopy Testimony()
    {
        Outbox.Clear();
        var inquiry = new RegisterCopyRequest(WantsValue: false) { Register = new RegisterId(HistoryId.Incarnation, 0), To = Acceptor(0), Tag = 1 };
        Engine.OnRequest(Now, new NodeInstance(Acceptor(0).Node, 1), inquiry);
        return Outbox.Replies.Select(reply => reply.Reply).OfType<RegisterCopy>().Single();
    }

    private Ticket NextTicket()
    {
        _ticket = _ticket.Next();
        return _ticket;
    }

    private static PaxosPeer InMemory(PaxosPeer peer) =>
        peer with { Announcement = peer.Announcement is { } announcement ? announcement with { IsDurable = false } : null };
}
