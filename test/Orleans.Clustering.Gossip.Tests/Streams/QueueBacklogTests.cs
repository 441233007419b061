using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Streaming.Gossip;
using Orleans.Streams;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests.Streams;

/// <summary>Plays Orleans' pulling agent against a backlog, and checks that no entry is released before each consumer has had its batches.</summary>
public sealed class QueueBacklogTests
{
    private static readonly Serializer Serializer = new ServiceCollection().AddSerializer().BuildServiceProvider().GetRequiredService<Serializer>();

    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(2, true)]
    [InlineData(3, false)]
    [InlineData(5, true)]
    public void Entries_are_released_after_their_delivery_and_all_in_the_end(int groupSize, bool isFiltered)
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var agent = new Agent(new Random(seed), groupSize, isFiltered);
            for (var step = 0; step < 300; step++)
            {
                agent.Step();
            }

            agent.Finish();
        }
    }

    [Fact]
    public void Stored_bytes_and_partitions_never_change()
    {
        const string Frozen =
            "20000321E82040136F7264657273657665010D6111FEE7FDE00109411B20000509030548050774776FE04121200103410975736572480507657665E00101E0E0";
        var stream = StreamId.Create("orders", "eve");
        StoredBatch[] entry = [StoredBatch.Create(Serializer, stream, [1, "two"], new() { ["user"] = "eve" })];

        var read = Assert.Single(Serializer.Deserialize<StoredBatch[]>(Convert.FromHexString(Frozen))!);
        var batch = new EventBatch(read, new(5, 1), Serializer);

        Assert.Equal(Frozen, Convert.ToHexString(Serializer.SerializeToArray(entry)));
        Assert.Equal("17034307", string.Concat("abcdefgh".Select(static key => Partitions.Of(StreamId.Create("orders", $"{key}")))));
        Assert.Equal(stream, batch.StreamId);
        Assert.Equal([(1, 1), ("two", 2)], batch.GetEvents<object>().Select(static each => (each.Item1, each.Item2.EventIndex)));
        Assert.True(batch.ImportRequestContext());
        Assert.Equal("eve", RequestContext.Get("user"));
        Assert.InRange(Serializer.SerializeToArray(entry).Length, 0, entry[0].Size);
        Assert.Equal("orleans/streams/a%2Fb/7/", Partitions.KeyOf("a/b", 7));
    }

    private sealed class Agent : ISiloTroubles
    {
        private readonly Random _random;
        private readonly int _groupSize;
        private readonly bool _isFiltered;
        private readonly QueueBacklog _backlog;
        private readonly List<Consumer> _consumers = [];
        private readonly Dictionary<string, List<EventBatch>> _stored = new(StringComparer.Ordinal);
        private long _version;

        public Agent(Random random, int groupSize, bool isFiltered)
        {
            (_random, _groupSize, _isFiltered) = (random, groupSize, isFiltered);
            _backlog = new QueueBacklog(new DeliveryGroups(groupSize, isFiltered), this, OnReleased, static () => { });
        }

        public long Mark { get; private set; }

        public bool MayHaveFailed(EventBatch batch, long mark) => mark != Mark;

        public void Step()
        {
            var consumer = _consumers.Count == 0 ? null : _consumers[_random.Next(_consumers.Count)];
            switch (_random.Next(12))
            {
                case 0 or 1 or 2:
                    Read();
                    break;
                case 3:
                    var stream = DrawStream();
                    _consumers.Add(new Consumer(stream, _backlog.GetCacheCursor(stream, token: null)));
                    break;
                case 4 when consumer is not null && _random.Next(3) == 0:
                    _consumers.Remove(consumer);
                    consumer.Cursor.Dispose();
                    break;
                case 5 when consumer is { InFlight.Count: > 0 }:
                    Mark++; // a silo was lost, so the failure is not the consumer's
                    consumer.Cursor.RecordDeliveryFailure();
                    consumer.InFlight.Clear();
                    TakeGroup(consumer);
                    break;
                case > 5 when consumer is not null:
                    Deliver(consumer);
                    break;
            }
        }

        public void Finish()
        {
            foreach (var consumer in _consumers)
            {
                for (var turns = (2 * consumer.Owed.Count) + 2; turns > 0; turns--)
                {
                    Deliver(consumer);
                }

                Assert.Empty(consumer.Owed);
            }

            _backlog.Sweep();
            Assert.Empty(_stored);
            _consumers.ForEach(static consumer => consumer.Cursor.Dispose());
            _backlog.Sweep();
            Assert.Equal(0, _backlog.StreamCount);
        }

        private void Read()
        {
            _backlog.Sweep();
            _version++;
            List<EventBatch> batches = [.. Enumerable.Range(0, _random.Next(1, 5))
                .Select(index => new EventBatch(new StoredBatch(DrawStream(), 1, [], null), new(_version, index), Serializer))];
            _stored.Add($"{_version}", batches);
            _backlog.Add($"{_version}", batches);
            foreach (var consumer in _consumers)
            {
                consumer.Owed.AddRange(batches.Where(batch => batch.StreamId == consumer.Stream && IsWanted(batch)));
            }
        }

        private void Deliver(Consumer consumer)
        {
            Assert.Equal(consumer.Owed.Take(consumer.InFlight.Count), consumer.InFlight);
            consumer.Owed.RemoveRange(0, consumer.InFlight.Count);
            consumer.InFlight.Clear();
            TakeGroup(consumer);
        }

        private void TakeGroup(Consumer consumer)
        {
            var hasProgress = true;
            while (hasProgress && consumer.InFlight.Count == 0)
            {
                hasProgress = false;
                while (consumer.InFlight.Count < _groupSize && consumer.Cursor.MoveNextWithResult().Kind == QueueCacheCursorMoveResultKind.Success)
                {
                    hasProgress = true;
                    consumer.InFlight.AddRange(new[] { (EventBatch)consumer.Cursor.GetCurrent(out _)! }.Where(IsWanted));
                }
            }
        }

        private void OnReleased(string key)
        {
            Assert.True(_stored.Remove(key, out var batches));
            Assert.DoesNotContain(_consumers, consumer => consumer.Owed.Intersect(batches).Any());
        }

        private bool IsWanted(EventBatch batch) => !_isFiltered || (batch.SequenceToken.SequenceNumber + batch.SequenceToken.EventIndex) % 3 != 0;

        private StreamId DrawStream() => StreamId.Create("s", _random.Next(3));
    }

    private sealed record Consumer(StreamId Stream, IQueueCacheCursor Cursor)
    {
        public List<EventBatch> Owed { get; } = [];

        public List<EventBatch> InFlight { get; } = [];
    }
}
