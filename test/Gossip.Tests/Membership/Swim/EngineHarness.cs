using Gossip.Primitives;
using Gossip.Swim;
using Gossip.Tests.Wire;
using Gossip.Wire;

namespace Gossip.Tests.Swim;

/// <summary>A packet that an engine wanted to send.</summary>
internal sealed record SentPacket(TransmitPath Path, NodeEndpoint To, byte[] Bytes);

/// <summary>One engine with a clock of its own, called as a pump calls it; everything that comes out is kept until it is taken.</summary>
internal sealed class EngineHarness
{
    private const ulong WallStart = 1_000_000_000;
    private const long Connection = 9;
    private readonly Outbox _outbox = new();
    private readonly List<SentPacket> _sent = [];
    private Instant _now;

    public EngineHarness(EngineOptions options)
    {
        Options = options;
        Engine = new GossipEngine(options, _outbox);
    }

    public EngineHarness(char name)
        : this(TestNodes.Options(name))
    {
    }

    public EngineOptions Options { get; }

    public GossipEngine Engine { get; }

    public List<EngineEvent> Events { get; } = [];

    public Moment Now => new(_now, WallStart + (ulong)(_now.Ticks / TimeSpan.TicksPerMicrosecond));

    public static EngineHarness Started(char name, params ReadOnlySpan<char> members)
    {
        var harness = new EngineHarness(name);
        harness.Do((engine, now) => engine.Start(now, joining: false));
        foreach (var member in members)
        {
            harness.Hear(member, TestNodes.Says(member, MemberState.Alive));
        }

        harness.Take();
        return harness;
    }

    public Member Member(char name) => Engine.Table.TryFind(TestNodes.Id(name), out var member)
        ? member
        : throw new InvalidOperationException($"{name} is not known.");

    public void Do(Action<GossipEngine, Moment> call)
    {
        call(Engine, Now);
        Collect();
    }

    /// <summary>Lets time pass; the engine ticks whenever it asked for it.</summary>
    public void Advance(TimeSpan time)
    {
        var end = _now + time;
        while (Engine.NextDeadline <= end)
        {
            _now = Instant.Max(_now, Engine.NextDeadline);
            Do((engine, now) => engine.OnTick(now));
        }

        _now = end;
    }

    public void Receive(PacketSource source, byte[] packet) => Do((engine, now) => engine.OnPacket(now, source, packet));

    /// <summary>A datagram from a member, from its own endpoint.</summary>
    public void Receive(char sender, MessagesWriter write, ulong generation = 1) =>
        Receive(new PacketSource(TestNodes.Endpoint(sender), 0), TestPacket.Of(TestNodes.Instance(sender, generation), write));

    /// <summary>A member makes a statement.</summary>
    public void Hear(char speaker, MemberStatement statement) =>
        Receive(speaker, (ref WireWriter writer) => statement.Write(ref writer));

    public void Answer(char sender, MessageKind kind, ulong sequence) =>
        Receive(sender, (ref WireWriter writer) => new ProbeMessage { Sequence = sequence }.Write(ref writer, kind));

    /// <summary>All packets since the last call.</summary>
    public List<SentPacket> Take()
    {
        List<SentPacket> taken = [.. _sent];
        _sent.Clear();
        return taken;
    }

    /// <summary>Delivers frames over one stream between two engines, until neither has one to send. No time passes.</summary>
    /// <returns>The most bytes that one frame made an engine send.</returns>
    public int ExchangeStreams(EngineHarness other)
    {
        Queue<(EngineHarness To, EngineHarness From, byte[] Frame)> way = new();
        Send(this, other);
        Send(other, this);
        var largestAnswer = 0;
        while (way.TryDequeue(out var next))
        {
            next.To.Receive(new PacketSource(next.From.Options.Endpoint, Connection), next.Frame);
            largestAnswer = Math.Max(largestAnswer, Send(next.To, next.From));
        }

        return largestAnswer;

        int Send(EngineHarness from, EngineHarness to)
        {
            var frames = from.Take().FindAll(packet => packet.Path != TransmitPath.Datagram);
            frames.ForEach(frame => way.Enqueue((to, from, frame.Bytes)));
            return frames.Sum(frame => frame.Bytes.Length);
        }
    }

    private void Collect()
    {
        foreach (var transmit in _outbox.Transmits)
        {
            _sent.Add(new SentPacket(transmit.Path, transmit.To, _outbox.Bytes(transmit).ToArray()));
        }

        Events.AddRange(_outbox.Events);
        _outbox.Clear();
    }
}
