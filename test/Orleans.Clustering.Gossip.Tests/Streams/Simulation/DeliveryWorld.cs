using Orleans.Streaming.Gossip;

namespace Orleans.Clustering.Gossip.Tests.Streams;

/// <summary>A mistake of a host, which the checker must find.</summary>
public enum DeliveryBug
{
    None,

    /// <summary>It gives a delivery up after some attempts, as Orleans' agent does.</summary>
    GivesUp,

    /// <summary>It keeps the first list of a stream's subscribers.</summary>
    KeepsList,

    /// <summary>It lists only the classes that a silo has now.</summary>
    ForgetsClass,

    /// <summary>It gives the engine the entries of a read one by one, and the newest first.</summary>
    ReadsBackwards,

    /// <summary>It removes an entry before its copy is stored.</summary>
    RemovesOriginalFirst,

    /// <summary>It keeps each entry whole until all have confirmed it.</summary>
    NeverCopies,
}

/// <summary>How a simulated subscriber answers.</summary>
internal enum Behavior
{
    Healthy,
    Throws,

    /// <summary>It handles each event, but may answer after the call's timeout.</summary>
    Slow,
    Hangs,

    /// <summary>No silo has its class.</summary>
    Missing,
}

/// <summary>A store, subscribers, and silos with real engines. A seed draws publications and faults, and then all is well again.</summary>
internal sealed class DeliveryWorld
{
    public const int PartitionCount = 2;

    private readonly StreamId[] _streams = [.. Enumerable.Range(0, 8).Select(static number => StreamId.Create("orders", number))];
    private readonly SimulatedReader[] _readers = new SimulatedReader[3];
    private int _events;
    private int _subscriptions;

    public DeliveryWorld(int seed, DeliveryBug bug = DeliveryBug.None)
    {
        Time = new VirtualTime(seed);
        Bug = bug;
        Limits = new DeliveryLimits { BatchesPerCall = Time.Pick([1, 1, 3]), Calls = Time.Pick([8, 64]), CallsPerGrain = Time.Pick([1, 4]) };
        foreach (var stream in _streams)
        {
            Subscribers[stream] = [.. Enumerable.Range(0, Time.Random.Next(3)).Select(static number => Subscriber.OfClass(GrainType.Create($"class{number}")))];
        }

        for (var i = 0; i < _readers.Length; i++)
        {
            _readers[i] = new SimulatedReader(this);
        }

        ShareOut();
    }

    public VirtualTime Time { get; }

    public DeliveryBug Bug { get; }

    public DeliveryLimits Limits { get; }

    public DeliveryChecker Checker { get; } = new();

    public SortedDictionary<long, (int Partition, long Place, StoredBatch[] Batches)> Store { get; } = [];

    public long Version { get; private set; }

    public Dictionary<StreamId, HashSet<Subscriber>> Subscribers { get; } = [];

    public Dictionary<GrainId, Behavior> Behaviors { get; } = [];

    /// <summary>Whether lookups and writes may fail.</summary>
    public bool IsTroubled { get; private set; } = true;

    /// <summary>The numbers of a batch's events, without some of the first.</summary>
    public static IEnumerable<int> NumbersOf(StoredBatch batch, int skipped = 0) =>
        Enumerable.Range(BitConverter.ToInt32(batch.Events), batch.Count).Skip(skipped);

    /// <summary>Returns the version of the new entry.</summary>
    public long Append(int partition, long? place, StoredBatch[] batches)
    {
        Version++;
        Store[Version] = (partition, place ?? Version, batches);
        return Version;
    }

    public void Run()
    {
        for (var step = 0; step < 300; step++)
        {
            Time.Pass(Time.Pick([0.001, 0.02, 0.02, 0.3, 3]));
            Time.Pick<Action>([Publish, Publish, Publish, Publish, Publish, Subscribe, Unsubscribe, ChangeBehavior, Disturb])();
            CheckStored();
        }

        IsTroubled = false;
        ShareOut();
        CheckIsolation();
        Behaviors.Clear();
        Time.Pass(600);
        CheckStored();
        DeliveryChecker.Demand(Store.Count == 0 && Checker.Owed == 0, $"backlog: {Store.Count} entries stay, and {Checker.Owed} deliveries are owed");
        var kept = _readers.Sum(static reader => reader.Engine.Entries.Count + reader.Engine.Streams.Count);
        DeliveryChecker.Demand(kept == 0, $"memory: the engines keep {kept} entries and streams");
    }

    private static bool WaitsFor(StoredBatch batch, int number, Subscriber subscriber) =>
        batch.Waiting?.Any(waiting => waiting.Id == subscriber.Id && NumbersOf(batch, waiting.Skipped).Contains(number)) ?? true;

    private ILookup<int, StoredBatch> ListStored() => Store.Values.SelectMany(static entry => entry.Batches)
        .SelectMany(static batch => NumbersOf(batch), static (batch, number) => (batch, number))
        .ToLookup(static each => each.number, static each => each.batch);

    private void CheckStored()
    {
        var stored = ListStored();
        Checker.CheckStored((number, subscriber) => stored[number].Any(batch => WaitsFor(batch, number, subscriber)));
    }

    /// <summary>While some subscribers are still stuck, a crash must repeat nothing for the healthy ones.</summary>
    private void CheckIsolation()
    {
        foreach (var grain in Behaviors.Keys.Where(grain => Behaviors[grain] != Behavior.Healthy).ToList())
        {
            Behaviors[grain] = Behavior.Throws;
        }

        Time.Pass(400);
        CheckStored();
        foreach (var (number, batch) in ListStored().SelectMany(static copies => copies, static (copies, batch) => (copies.Key, batch)))
        {
            foreach (var healthy in Subscribers[batch.Stream].Where(each => Behaviors.GetValueOrDefault(each.Grain) == Behavior.Healthy))
            {
                var isRepeated = Checker.HasHandled(healthy, number) && WaitsFor(batch, number, healthy);
                DeliveryChecker.Demand(!isRepeated, $"repetition: a crash would give {number} to {healthy} again");
            }
        }
    }

    private void Publish()
    {
        var streams = Time.Random.GetItems(_streams, Time.Random.Next(1, 6));
        foreach (var partition in streams.GroupBy(stream => Array.IndexOf(_streams, stream) % PartitionCount))
        {
            Append(partition.Key, place: null, [.. partition.Select(CreateBatch)]);
        }
    }

    private StoredBatch CreateBatch(StreamId stream)
    {
        var batch = new StoredBatch(stream, Count: Time.Pick([1, 1, 3]), BitConverter.GetBytes(_events), Context: null);
        _events += batch.Count;
        foreach (var number in NumbersOf(batch))
        {
            Checker.OnAcknowledged(stream, number, Subscribers[stream]);
        }

        return batch;
    }

    /// <summary>Few grains share the subscriptions, so that their slots run out.</summary>
    private void Subscribe() =>
        Subscribers[Time.Pick(_streams)].Add(new(new Guid(++_subscriptions, 0, 0, new byte[8]), GrainId.Create("viewer", $"{Time.Random.Next(3)}")));

    private void Unsubscribe()
    {
        var stream = Time.Pick(_streams);
        if (Subscribers[stream].ToList() is [_, ..] all && Time.Pick(all) is var leaving && (!leaving.IsImplicit || Time.Chance(0.2)))
        {
            Subscribers[stream].Remove(leaving);
            Checker.OnLeft(stream, leaving);
        }
    }

    private void ChangeBehavior()
    {
        if (Subscribers.Values.SelectMany(static all => all).ToList() is [_, ..] all)
        {
            Behaviors[Time.Pick(all).Grain] = Time.Chance(0.5) ? Behavior.Healthy : Time.Pick(Enum.GetValues<Behavior>());
        }
    }

    private void Disturb()
    {
        var reader = Time.Random.Next(_readers.Length);
        var partition = Time.Random.Next(PartitionCount);
        Time.Pick<Action>([Crash, () => _readers[reader].Take(partition), () => _readers[reader].Leave(partition), ShareOut, Delete, Skip, Discard])();

        void Skip() => _readers[reader].Skip();

        void Discard() => _readers[reader].Discard();

        void Crash()
        {
            _readers[reader].Crash();
            _readers[reader] = new SimulatedReader(this);
        }
    }

    private void Delete()
    {
        if (Store.Count > 0 && Store.Remove(Time.Pick([.. Store.Keys]), out var entry))
        {
            Array.ForEach(entry.Batches, batch => Checker.OnDiscarded(batch.Stream, NumbersOf(batch)));
        }
    }

    /// <summary>The former reader of a partition learns of the move a little later.</summary>
    private void ShareOut()
    {
        for (var partition = 0; partition < PartitionCount; partition++)
        {
            var owner = Time.Pick(_readers);
            owner.Take(partition);
            foreach (var other in _readers.Where(reader => reader != owner))
            {
                other.LeaveSoon(partition);
            }
        }
    }
}
