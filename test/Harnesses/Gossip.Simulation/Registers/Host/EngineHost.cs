using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Simulation.Registers;

/// <summary>
/// A simulated machine that runs an <see cref="PaxosEngine"/>, and does the work of the engine's owner. Its process starts from the disk, exchanges
/// encoded messages, pauses and crashes. A derived class adds the network, the clock and the users of its world, and overrides the steps that it checks, or
/// in which it injects bugs.
/// </summary>
internal abstract class EngineHost(PaxosCodec codec)
{
    private readonly Queue<Action> _held = [];
    private readonly AnnouncementCopy _notice = new();
    private AcceptorPort _port = null!;

    /// <summary>The number of process starts.</summary>
    public int Life { get; protected set; }

    public bool IsUp { get; private set; }

    public bool IsPaused { get; private set; }

    public abstract SimDisk Disk { get; }

    public PaxosSetup Setup { get; private set; } = null!;

    public NodeInstance Self => Setup.Self;

    public PaxosEngine Engine { get; private set; } = null!;

    public PaxosOutbox Outbox { get; private set; } = new();

    public Acceptor Acceptor => _port.Acceptor;

    /// <summary>The engine's notice, as other nodes read it.</summary>
    public PaxosAnnouncement? Announcement => _notice.Of(Engine.Announcement);

    /// <summary>The time that the engine is told.</summary>
    protected abstract Instant Now { get; }

    /// <summary>Ends the process at once.</summary>
    public virtual void Kill()
    {
        IsUp = false;
        IsPaused = false;
        _held.Clear();
        Disk.Crash();
    }

    public void Pause() => IsPaused = true;

    public virtual void Resume()
    {
        IsPaused = false;
        while (!IsPaused && _held.TryDequeue(out var action))
        {
            action();
        }
    }

    /// <summary>Runs an action in the process, after a pause if there is one.</summary>
    public void Receive(Action action)
    {
        if (IsUp && !IsPaused)
        {
            action();
        }
        else if (IsUp)
        {
            _held.Enqueue(action);
        }
    }

    /// <summary>Runs an action in this process start, but not in a later one.</summary>
    public void Receive(int life, Action action)
    {
        if (Life == life)
        {
            Receive(action);
        }
    }

    /// <summary>Calls the engine, and processes its outbox.</summary>
    public virtual void Call(Action<PaxosEngine, Instant> call)
    {
        call(Engine, Now);
        Drain();
    }

    /// <summary>Processes the outbox.</summary>
    public abstract void Drain();

    /// <summary>Passes a packet to the engine, unless it is for another process start.</summary>
    public virtual void Deliver(EnginePacket packet)
    {
        if (packet.Generation is { } generation && generation != Self.Generation)
        {
            return;
        }

        switch (packet.Kind)
        {
            case MessageKind.AcceptorRequest:
                OnRequest(packet.From, codec.ReadRequest(packet.Body));
                break;
            case MessageKind.AcceptorReply:
                OnReply(packet.From.Id, codec.ReadReply(packet.Body));
                break;
            case MessageKind.Proposal:
                OnProposal(PaxosCodec.ReadProposal(packet.Body, packet.From));
                break;
            default:
                OnAnswer(packet.From.Id, codec.ReadAnswer(packet.Body));
                break;
        }
    }

    public virtual void OnProposal(Proposal proposal) => Call((engine, now) => engine.OnProposal(now, proposal));

    protected virtual void OnRequest(NodeInstance from, AcceptorRequest request) => Call((engine, now) => engine.OnRequest(now, from, request));

    protected virtual void OnReply(NodeId from, AcceptorReply reply) => Call((engine, now) => engine.OnReply(now, from, reply));

    protected virtual void OnAnswer(NodeId from, ProposalAnswer answer) => Call((engine, now) => engine.OnAnswer(now, from, answer));

    /// <summary>Starts a process: restores the acceptor from the disk, and creates an engine, which the caller starts.</summary>
    protected void Boot(PaxosSetup setup, AcceptorPort? port = null)
    {
        _port = port ?? new AcceptorPort(setup.Acceptor);
        foreach (var record in Disk.Records)
        {
            _port.Replay(record);
        }

        IsUp = true;
        Setup = setup;
        Outbox = new PaxosOutbox();
        Engine = new PaxosEngine(setup, _port.Acceptor, Outbox, _port.Handle);
    }

    /// <summary>Sends the messages of the outbox, writes its records, and clears it.</summary>
    /// <returns>The results of the calls that have ended.</returns>
    protected ClientResult[] EmptyOutbox()
    {
        foreach (var (to, request) in Outbox.Requests)
        {
            SendRequest(to, request);
        }

        foreach (var gated in Outbox.Replies)
        {
            Store(gated);
        }

        foreach (var (to, proposal) in Outbox.Proposals)
        {
            SendProposal(to, proposal);
        }

        foreach (var answer in Outbox.Answers)
        {
            SendAnswer(answer);
        }

        var results = Outbox.Results.ToArray();
        Outbox.Clear();
        return results;
    }

    /// <summary>Writes a record, and sends its reply when it is durable.</summary>
    protected virtual void Store(DurableReply gated) => Disk.Append(gated.Record, () => SendReply(gated));

    protected virtual void SendRequest(NodeId to, AcceptorRequest request) =>
        Send(new EnginePacket(MessageKind.AcceptorRequest, Self, to, PaxosFormat.Encode(request)));

    protected void SendReply(DurableReply gated)
    {
        if (gated.Reply is { } reply)
        {
            Send(new EnginePacket(MessageKind.AcceptorReply, Self, gated.To.Id, PaxosFormat.Encode(reply), gated.To.Generation));
        }
    }

    protected virtual void SendProposal(NodeId to, Proposal proposal) =>
        Send(new EnginePacket(MessageKind.Proposal, Self, to, ProposalFormat.Encode(proposal)));

    protected void SendAnswer(ProposalAnswer answer) =>
        Send(new EnginePacket(MessageKind.ProposalAnswer, Self, answer.Id.Session.Id, ProposalFormat.Encode(answer), answer.Id.Session.Generation));

    /// <summary>Gives a packet to the network, which may later pass it to <see cref="Deliver"/> of its receiver.</summary>
    protected abstract void Send(EnginePacket packet);
}
