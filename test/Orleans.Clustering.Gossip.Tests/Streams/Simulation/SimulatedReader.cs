using System.Globalization;
using Gossip.Primitives;
using Orleans.Streaming.Gossip;

namespace Orleans.Clustering.Gossip.Tests.Streams;

/// <summary>A silo of a <see cref="DeliveryWorld"/>. Each of its reads, writes and calls takes a while, and sees the world at some moment of that.</summary>
internal sealed class SimulatedReader : IDeliveryOutput
{
    private const double Latency = 0.03;
    private const double CallTimeout = 30;

    private readonly DeliveryWorld _world;
    private readonly Dictionary<int, Reading> _partitions = [];
    private readonly Dictionary<StreamId, HashSet<Subscriber>> _firstLists = [];
    private Instant _timer = Instant.Never;
    private int _calls;
    private bool _hasCrashed;

    public SimulatedReader(DeliveryWorld world)
    {
        _world = world;
        Engine = new DeliveryEngine(world.Limits, this);
    }

    public DeliveryEngine Engine { get; }

    private VirtualTime Time => _world.Time;

    public void Crash() => _hasCrashed = true;

    public void Take(int partition)
    {
        if (_partitions.TryAdd(partition, new Reading(partition)))
        {
            Follow(_partitions[partition]);
            LookForDeleted(_partitions[partition]);
            Copy(_partitions[partition]);
        }

        _partitions[partition].IsLeaving = false;
    }

    public void Leave(int partition)
    {
        _partitions.Remove(partition);
        Engine.Drop(entry => entry.Partition == partition);
    }

    public void LeaveSoon(int partition)
    {
        if (_partitions.TryGetValue(partition, out var reading))
        {
            reading.IsLeaving = true;
            While(reading, 3, () =>
            {
                if (reading.IsLeaving)
                {
                    Leave(partition);
                }
            });
        }
    }

    /// <summary>An operator removes the first event of some queue.</summary>
    public void Skip()
    {
        if (Engine.Streams.SelectMany(static stream => stream.Queues.Values).Where(static queue => queue.Events > 0).ToList() is [_, ..] queues)
        {
            var queue = Time.Pick(queues);
            _world.Checker.OnDiscarded(queue.Stream.Id, NumbersOf(queue.First).Take(1), queue.Subscriber);
            Engine.Skip(Time.Now, queue);
        }
    }

    /// <summary>An operator removes all events of some queue, or those of a stream that wait for the list of its subscribers.</summary>
    public void Discard()
    {
        if (Engine.Streams.ToList() is [_, ..] streams)
        {
            var stream = Time.Pick(streams);
            var queue = Time.Pick<SubscriberQueue?>([null, .. stream.Queues.Values]);
            var owed = queue?.Batches ?? stream.Unaddressed.Select(static batch => new UndeliveredBatch(batch));
            _world.Checker.OnDiscarded(stream.Id, owed.SelectMany(NumbersOf), queue?.Subscriber);
            Engine.Discard(Time.Now, stream, queue);
        }
    }

    void IDeliveryOutput.Start(RetriedCall call)
    {
        DeliveryChecker.Demand(++_calls <= _world.Limits.Calls, $"bound: {_calls} calls are under way");
        Time.Within(Latency, call is Delivery delivery ? () => Deliver(delivery) : () => Find((SubscriberLookup)call));
    }

    void IDeliveryOutput.Remove(string key) => Later(0.3, () => _world.Store.Remove(long.Parse(key, CultureInfo.InvariantCulture)));

    void IDeliveryOutput.Count(EventOutcome outcome, StreamId stream, int events)
    {
    }

    private static IEnumerable<int> NumbersOf(UndeliveredBatch owed) => DeliveryWorld.NumbersOf(owed.Batch.Stored, owed.Skipped);

    /// <summary>Runs a step of this silo within some seconds, unless it has crashed by then.</summary>
    private void Later(double seconds, Action step) => Time.Within(seconds, () => Run(step));

    private void While(Reading reading, double seconds, Action step) => Later(seconds, () =>
    {
        if (_partitions.GetValueOrDefault(reading.Partition) == reading)
        {
            step();
        }
    });

    private void Run(Action step)
    {
        if (_hasCrashed)
        {
            return;
        }

        step();
        if (Engine.NextDue < _timer)
        {
            _timer = Engine.NextDue;
            Time.At(_timer, () => Run(() =>
            {
                _timer = Instant.Never;
                Engine.Tick(Time.Now);
            }));
        }
    }

    private void Follow(Reading reading) => While(reading, _world.IsTroubled ? 0.2 : 5, () =>
    {
        var version = _world.Version;
        var entries = _world.Store.Where(each => each.Key > reading.Version && each.Value.Partition == reading.Partition)
            .Select(static each => new PendingEntry(each.Value.Partition, new($"{each.Key}", each.Key), each.Value.Place, each.Value.Batches)).ToList();
        While(reading, Latency, () =>
        {
            reading.Version = version;
            IEnumerable<PendingEntry[]> reads = _world.Bug == DeliveryBug.ReadsBackwards ? entries.Chunk(1).Reverse() : [[.. entries]];
            reads.ToList().ForEach(read => Engine.Add(Time.Now, read));
            Follow(reading);
        });
    });

    private void LookForDeleted(Reading reading) => While(reading, 4, () =>
    {
        var version = _world.Version;
        var present = _world.Store.Keys.ToHashSet();
        WhenRead(reading, present.DefaultIfEmpty().Max(), () =>
        {
            Engine.Drop(entry => entry.Partition == reading.Partition && entry.Stored.Version <= version && !present.Contains(entry.Stored.Version));
            LookForDeleted(reading);
        });
    });

    /// <summary>A write that fails may still arrive, also after the crash of this silo.</summary>
    private void Copy(Reading reading) => While(reading, 2, () =>
    {
        var copies = _world.Bug == DeliveryBug.NeverCopies ? [] : Engine.BeginCopies(Time.Now, reading.Partition, CompactionRule.Usual);
        if (_world.Bug == DeliveryBug.RemovesOriginalFirst)
        {
            copies.ForEach(copy => _world.Store.Remove(copy.Entry.Stored.Version));
        }

        var fails = _world.IsTroubled && Time.Chance(0.2);
        if (fails)
        {
            Later(Latency, () => End(isStored: false));
        }

        Time.Within(fails ? 5 : Latency, () =>
        {
            if (fails && Time.Chance(0.5))
            {
                return;
            }

            copies.ForEach(copy => _world.Append(reading.Partition, copy.Entry.Place, copy.Batches));
            if (!fails)
            {
                WhenRead(reading, _world.Version, () => End(isStored: true));
            }
        });

        void End(bool isStored)
        {
            copies.ForEach(copy => Engine.OnCopied(Time.Now, copy.Entry, isStored));
            Copy(reading);
        }
    });

    private void WhenRead(Reading reading, long version, Action step) =>
        While(reading, 0.3, () => (reading.Version >= version ? step : () => WhenRead(reading, version, step))());

    private void Find(SubscriberLookup lookup)
    {
        HashSet<Subscriber> found = [.. _world.Subscribers[lookup.Stream.Id]];
        if (_world.Bug == DeliveryBug.KeepsList && !_firstLists.TryAdd(lookup.Stream.Id, found))
        {
            found = _firstLists[lookup.Stream.Id];
        }

        if (_world.Bug == DeliveryBug.ForgetsClass)
        {
            found.RemoveWhere(subscriber => _world.Behaviors.GetValueOrDefault(subscriber.Grain) == Behavior.Missing);
        }

        var fails = _world.IsTroubled && Time.Chance(0.05);
        Answer(Latency, fails ? () => Fail(lookup) : () => Engine.OnFound(Time.Now, lookup, found));
    }

    /// <summary>The subscriber also handles a call whose silo has crashed, or has given up.</summary>
    private void Deliver(Delivery delivery)
    {
        var (stream, subscriber) = (delivery.Stream.Id, delivery.Queue.Subscriber);
        int[] numbers = [.. delivery.Batches.SelectMany(NumbersOf)];
        var behavior = _world.Behaviors.GetValueOrDefault(subscriber.Grain);
        if (behavior is Behavior.Throws or Behavior.Missing or Behavior.Hangs || !_world.Subscribers[stream].Contains(subscriber))
        {
            var givesUp = _world.Bug == DeliveryBug.GivesUp && delivery.Failures >= 5;
            Answer(behavior == Behavior.Hangs ? CallTimeout : 0, givesUp ? () => Engine.OnDelivered(Time.Now, delivery) : () => Fail(delivery));
            return;
        }

        var duration = behavior == Behavior.Slow ? Time.Pick([1, 5, 40]) : 0;
        Time.After(duration, () => Array.ForEach(numbers, number => _world.Checker.OnHandled(stream, subscriber, number)));
        Answer(Math.Min(duration, CallTimeout), duration > CallTimeout ? () => Fail(delivery) : () => Engine.OnDelivered(Time.Now, delivery));
    }

    private void Answer(double seconds, Action answer) => Time.After(seconds, () => Later(Latency, () =>
    {
        _calls--;
        answer();
    }));

    private void Fail(RetriedCall call) => Engine.OnFailed(Time.Now, call, new TimeoutException());

    private sealed class Reading(int partition)
    {
        public int Partition => partition;

        public long Version { get; set; }

        public bool IsLeaving { get; set; }
    }
}
