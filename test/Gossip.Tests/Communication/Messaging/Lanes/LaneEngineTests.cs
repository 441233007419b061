using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Messaging.Lanes;

/// <summary>Two lane engines without a node, a thread or a clock. A seed decides which packets fail, are lost, are repeated or overtake others.</summary>
public sealed class LaneEngineTests
{
    private const int Type = 300;
    private const int CallsPerSide = 1500; // more than the window

    private static readonly TimeSpan Patient = TimeSpan.FromHours(1);

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, LongAttribute.Size(sample: 12, whole: 500))];

    [Theory]
    [Long(IsPatient = true, IsSampled = true)]
    [MemberData(nameof(Seeds))]
    [Slow]
    public void Calls_arrive_in_order_at_most_once_and_their_outcomes_are_true(int seed)
    {
        var world = new World(seed);
        world.Run();

        Assert.True(world is { Failed: > 0, Lost: > 0, Repeated: > 0 }, "The faults did not happen.");
        foreach (var side in world.Sides)
        {
            var (arrived, handled) = (side.Other.Arrived, side.Other.Handled);
            Assert.Equal(
                arrived.Distinct().Order().Where(id => side.Calls[id].Mode == MessageMode.Reliable),
                arrived.Where(id => side.Calls[id].Mode == MessageMode.Reliable));
            Assert.Equal(arrived.Count, arrived.Distinct().Count());
            foreach (var call in side.Calls)
            {
                Assert.True(call.Outcome is not null, $"Call {call.Id} has no outcome.");
                Assert.True(
                    call.Outcome == SendOutcome.Handled || call.Timeout != Patient || call.CancelledBy.IsCancellationRequested,
                    $"Call {call.Id} ended as {call.Outcome}.");
                Assert.True(
                    call.Outcome != SendOutcome.Unreachable || !handled.Contains(call.Id),
                    $"Call {call.Id} was handled, and is reported as unreachable.");
            }

            Assert.True(side.Context.AreAllSlotsFree && side.Lane.IdleSince is not null);
            Assert.Equal((0, side.Context.Limits.PendingBytes), (side.Lane.Calls.Count, side.Context.FreeBytes));
            Assert.InRange(side.MostUnfinished, 1, SendWindow.MinSize);
        }
    }

    [Fact]
    public void Same_seed_gives_the_same_packets()
    {
        var (first, second) = (new World(1), new World(1));
        first.Run();
        second.Run();

        Assert.Equal(first.Trace.ToHashCode(), second.Trace.ToHashCode());
    }

    private sealed class World
    {
        public HashCode Trace;

        private readonly PriorityQueue<Action, (TimeSpan At, int Order)> _events = new();
        private readonly double _faults;
        private int _planned;

        public World(int seed)
        {
            Random = new Random(seed);
            _faults = 0.05 + (Random.NextDouble() * 0.15);
            var options = new MessagingOptions { MaxPending = seed % 3 == 0 ? 40 : 10_000, MaxPendingBytes = 64 << 20 };
            Sides = [new Side(this, 0, options), new Side(this, 1, options)];
        }

        public Random Random { get; }

        public Side[] Sides { get; }

        public TimeSpan Now { get; private set; }

        public int Failed { get; private set; }

        public int Lost { get; private set; }

        public int Repeated { get; private set; }

        public void After(TimeSpan delay, Action action) => _events.Enqueue(action, (Now + delay, _planned++));

        public void Within(double milliseconds, Action action) => After(TimeSpan.FromMilliseconds(Random.NextDouble() * milliseconds), action);

        /// <summary>Runs until nothing is left to happen.</summary>
        public void Run()
        {
            for (var i = 0; i < 2 * CallsPerSide; i++)
            {
                Within(300, Sides[i % 2].BeginCall);
            }

            while (_events.TryDequeue(out var action, out var when))
            {
                Assert.True(when.At < 2 * Patient, "The lanes never fall silent.");
                Now = when.At;
                action();
            }
        }

        /// <summary>Returns false if the packet is known not to have reached the network.</summary>
        public bool TryCarry(byte[] packet, Side to)
        {
            Trace.AddBytes(packet);
            var (isFailed, isLost, isRepeated) = (Happens(), Happens(), Happens());
            (Failed, Lost, Repeated) = (Failed + (isFailed ? 1 : 0), Lost + (isLost ? 1 : 0), Repeated + (isRepeated ? 1 : 0));
            for (var copies = isFailed || isLost ? 0 : isRepeated ? 2 : 1; copies > 0; copies--)
            {
                After(TimeSpan.FromMilliseconds(Happens() ? Random.Next(50) : 1), () => to.Receive(packet));
            }

            return !isFailed;
        }

        private bool Happens() => Random.NextDouble() < _faults;
    }

    /// <summary>The host of one engine.</summary>
    private sealed class Side
    {
        private readonly World _world;
        private readonly int _index;
        private Instant _timerDueAt = Instant.Never;
        private int _unfinished;

        public Side(World world, int index, MessagingOptions options)
        {
            (_world, _index) = (world, index);
            Context = new LaneContext(FlowDefaults.Resolve(options, hasOrleans: false), new MessagingCounters());
            Lane = new LaneEngine(Context, new NodeInstance(new NodeId(1), 1));
        }

        public LaneContext Context { get; }

        public LaneEngine Lane { get; }

        public Side Other => _world.Sides[1 - _index];

        public List<Call> Calls { get; } = [];

        /// <summary>The ids of the other side's calls, in the order of their arrival.</summary>
        public List<int> Arrived { get; } = [];

        public HashSet<int> Handled { get; } = [];

        /// <summary>The most messages that had arrived and were not handled.</summary>
        public int MostUnfinished { get; private set; }

        private Instant Now => Instant.Zero + _world.Now;

        private LaneTime Time => new(Now, DateTime.UnixEpoch.Ticks + Now.Ticks);

        public void BeginCall()
        {
            var random = _world.Random;
            var call = new Call(
                this,
                Calls.Count,
                random.Next(10) == 0 ? MessageMode.Request : MessageMode.Reliable,
                random.Next(20) == 0 ? TimeSpan.FromMilliseconds(40) : Patient);
            Calls.Add(call);
            Lane.Begin(
                call, new LaneMessage(call.Mode, Type, MessagePayload.FromBytes(BitConverter.GetBytes(call.Id)), call.Timeout), QueueFullMode.Wait, Time);
            Serve();
            if (random.Next(30) == 0)
            {
                _world.Within(20, () => Do(() => Lane.Cancel(call, Time, new CancellationToken(canceled: true))));
            }
        }

        public void Receive(byte[] packet)
        {
            var reader = new WireReader(packet.AsSpan(PacketHeader.Size));
            Assert.True(reader.Next());
            Assert.True(LaneHeader.TryRead(reader.Bytes, out var header));
            var isNext = Lane.OnHeader(header, packet.Length - PacketHeader.Size - reader.Position, Now);
            var (number, skipped) = (header.FirstCall, isNext ? (ulong)header.Skipped : 0);
            List<PendingCall> ended = [];
            while (isNext && reader.Next())
            {
                switch ((MessageKind)reader.Field)
                {
                    case MessageKind.Envelope when Envelope.TryReadShort(reader.Bytes, MessageMode.Reliable, number++, header.Created, out var envelope):
                        Handle(BitConverter.ToInt32(envelope.Payload), envelope.Mode, envelope.Address.Sequence);
                        break;
                    case MessageKind.Skipped when Envelope.TryReadShort(reader.Bytes, MessageMode.Reliable, number++, header.Created, out var envelope):
                        skipped += envelope.Mode == MessageMode.Reliable ? 1UL : 0;
                        break;
                    case MessageKind.Receipt when AnswerFields.TryRead(reader.Bytes, out var receipt):
                        Lane.Calls.OnReceipt(receipt.Address.Sequence, receipt.Count, ended);
                        break;
                    case MessageKind.Reply when AnswerFields.TryRead(reader.Bytes, out var reply)
                        && Lane.Calls.TakeAnswered(reply.Address.Sequence) is { } request:
                        ended.Add(request);
                        break;
                    default:
                        break;
                }
            }

            ended.ForEach(static call => call.End(new Answer(SendOutcome.Handled)));
            Do(() => Lane.OnPacketRead(skipped, Time));
        }

        /// <summary>Handlers take different times. On one side none ends for minutes, so that the window fills.</summary>
        private void Handle(int id, MessageMode mode, ulong sequence)
        {
            Arrived.Add(id);
            MostUnfinished = Math.Max(MostUnfinished, _unfinished += mode == MessageMode.Reliable ? 1 : 0);
            var stall = _index == 0 && _world.Now < TimeSpan.FromMinutes(3) ? TimeSpan.FromMinutes(3) - _world.Now : default;
            _world.After(stall + TimeSpan.FromMilliseconds(_world.Random.Next(30)), () => Do(() =>
            {
                Handled.Add(id);
                if (mode == MessageMode.Reliable)
                {
                    _unfinished--;
                    Lane.AddHandled(sequence);
                }
                else
                {
                    Lane.AddAnswer(mode, sequence, new Answer(SendOutcome.Handled, Reply: MessagePayload.FromText("yes")));
                }

                if (sequence % 5 == 0)
                {
                    Lane.SendAnswersSoon(Now);
                }

                Lane.SendAnswers(mayDefer: _world.Random.Next(2) == 0, Now);
            }));
        }

        private void Do(Action input)
        {
            input();
            Serve();
        }

        /// <summary>Does what the engine asks.</summary>
        private void Serve()
        {
            var effects = Lane.Outbox.TakeEffects();
            effects.Ended?.ForEach(static ended => ended.Call.End(ended.Answer));
            if (Lane.Outbox.WakeAt < _timerDueAt)
            {
                var due = _timerDueAt = Lane.Outbox.WakeAt;
                _world.After(TimeSpan.Max(TimeSpan.Zero, due - Now), () => OnTimer(due));
            }

            if (effects.Transmit != LaneUrgency.None)
            {
                _world.Within(effects.Transmit == LaneUrgency.Deferred ? 2 : 0, () => Do(Transmit));
            }

            if (effects.FreedSlots > 0)
            {
                Context.ReturnSlots(effects.FreedSlots);
                Do(() => Lane.StartWaiting(Time));
            }
        }

        private void OnTimer(Instant due)
        {
            if (due == _timerDueAt) // otherwise the timer was set again
            {
                _timerDueAt = Instant.Never;
                Do(() => Lane.OnTimer(Time));
            }
        }

        private void Transmit()
        {
            do
            {
                while (Lane.Transmitter.TryTakePacket(default, Now, out var packet))
                {
                    var isQueued = _world.TryCarry(packet.Bytes.ToArray(), Other);
                    packet.Frame?.EndSending();
                    if (!isQueued)
                    {
                        Lane.OnFailure(packet.Stamp, Now);
                    }
                }
            }
            while (Lane.Transmitter.End(Now));
        }
    }

    private sealed class Call : PendingCall
    {
        private readonly Side _side;

        public Call(Side side, int id, MessageMode mode, TimeSpan timeout) => (_side, Id, Mode, Timeout) = (side, id, mode, timeout);

        public int Id { get; }

        public override MessageMode Mode { get; }

        public SendOutcome? Outcome { get; private set; }

        public override void End(in Answer answer)
        {
            Assert.True(Outcome is null, $"Call {Id} ended twice.");
            Assert.True(answer.Outcome != SendOutcome.Handled || _side.Other.Handled.Contains(Id), $"Call {Id} succeeded before its handler ended.");
            Outcome = answer.Outcome;
        }
    }
}
