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

    /// <summary>It gives the engine the newest entry of a read first.</summary>
    ReadsBackwards,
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

    public SortedDictionary<long, (int Partition, StoredBatch[] Batches)> Store { get; } = [];

    public long Version { get; private set; }

    public Dictionary<StreamId, HashSet<Subscriber>> Subscribers { get; } = [];

    public Dictionary<GrainId, Behavior> Behaviors { get; } = [];

    /// <summary>Whether lookups and writes may fail.</summary>
    public bool IsTroubled { get; private set; } = true;

    public static int NumberOf(StoredBatch batch) => BitConverter.ToInt32(batch.Events);

    public void Run()
    {
        for (var step = 0; step < 300; step++)
        {
            Time.Pass(Time.Pick([0.001, 0.02, 0.02, 0.3, 3]));
            Time.Pick<Action>([Publish, Publish, Publish, Publish, Publish, Subscribe, Unsubscribe, ChangeBehavior, Disturb])();
            CheckStored();
        }

        IsTroubled = false;
        Behaviors.Clear();
        ShareOut();
        Time.Pass(600);
        CheckStored();
        DeliveryChecker.Demand(Store.Count == 0 && Checker.Owed == 0, $"backlog: {Store.Count} entries stay, and {Checker.Owed} deliveries are owed");
        var kept = _readers.Sum(static reader => reader.Engine.Entries.Count + reader.Engine.Streams.Count);
        DeliveryChecker.Demand(kept == 0, $"memory: the engines keep {kept} entries and streams");
    }

    private void CheckStored()
    {
        var stored = Store.Values.SelectMany(static entry => entry.Batches).ToLookup(NumberOf);
        Checker.CheckStored((number, _) => stored.Contains(number));
    }

    private void Publish()
    {
        var streams = Time.Random.GetItems(_streams, Time.Random.Next(1, 6));
        foreach (var partition in streams.GroupBy(stream => Array.IndexOf(_streams, stream) % PartitionCount))
        {
            var batches = partition.Select(stream => new StoredBatch(stream, Count: 1, BitConverter.GetBytes(_events++), Context: null)).ToArray();
            Store[++Version] = (partition.Key, batches);
            Array.ForEach(batches, batch => Checker.OnAcknowledged(batch.Stream, NumberOf(batch), Subscribers[batch.Stream]));
        }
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
        Time.Pick<Action>([Crash, () => _readers[reader].Take(partition), () => _readers[reader].Leave(partition), ShareOut, Delete])();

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
            Array.ForEach(entry.Batches, batch => Checker.OnDiscarded(batch.Stream, NumberOf(batch)));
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
