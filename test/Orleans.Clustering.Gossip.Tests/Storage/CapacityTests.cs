using Gossip;
using Gossip.Tests;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>
/// The limits that docs/orleans/storage.md states, in one store. Transactions fill it, and a silo that does not vote writes the last of each kind.
/// </summary>
[Real]
public sealed class CapacityTests
{
    private const int Subscribers = 5_000;
    private static readonly int Streams = LongAttribute.Size(1_000, 50_000);
    private static readonly int Reminders = LongAttribute.Size(5_000, 250_000);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [Long(IsSampled = true)]
    public async Task Reminders_streams_and_subscribers_fit_together()
    {
        var started = 0;
        await using var cluster = await SiloCluster.StartAsync(
            1,
            static silo => StoreSilos.AddTo(silo.AddMemoryStreams(NewsGrain.Provider, static streams => streams.ConfigurePartitioning(1))),
            options =>
            {
                var isVoter = Interlocked.Increment(ref started) == 1;
                (options.Table!.Votes, options.Table.Founding) = (isVoter, isVoter ? TableFounding.Single : TableFounding.Never);
                options.Table.OperationTimeout = Awaiting.Silence;
            });
        var voter = cluster.Test.GetSiloServiceProvider(cluster.Test.Silos[0].SiloAddress);
        var other = cluster.Test.GetSiloServiceProvider((await cluster.Test.StartAdditionalSiloAsync()).SiloAddress);
        var (store, random) = (voter.GetRequiredService<GossipStore>().Unrestricted, new Random(1));
        var storage = (GossipGrainStorage)other.GetRequiredKeyedService<IGrainStorage>(StoreSilos.Storage);

        Assert.InRange((await WriteAsync(subscribers: 100)).Length, 1, 7_000);

        var format = new StateFormat(StoreSilos.Storage, voter.GetRequiredService<IGrainStorageSerializer>(), voter);
        await FillAsync(store, Streams, () =>
        {
            var stream = new StreamState(StreamState.NextGuid(random), subscribers: 1, random);
            return (stream.KeyIn(storage), MessagePayload.FromBytes(stream.Write(format)));
        });
        List<uint> hashes = [];
        await FillAsync(store, Reminders, () =>
        {
            var reminder = NextReminder();
            return (ReminderRow.KeyOf(reminder.GrainId, reminder.ReminderName), MessagePayload.FromText(ReminderRow.ValueOf(reminder)));
        });

        var reader = Guid.NewGuid();
        await cluster.Client.GetGrain<INewsGrain>(reader).SubscribeAsync();
        await cluster.Client.GetGrain<INewsGrain>(reader).PublishAsync(reader, "last");
        await Awaiting.UntilAsync(() => NewsGrain.Read.ContainsKey((reader, "last")));

        var key = Guid.NewGuid();
        var popular = new StreamState(key, Subscribers - 1, random, hasProducer: false);
        await popular.WriteAsync(storage);
        await cluster.Client.GetGrain<INewsGrain>(key).SubscribeAsync();
        Assert.Equal(Subscribers, (await StreamState.ReadAsync(storage, popular.Grain)).Subscriptions.Count);

        var table = other.GetRequiredService<IReminderTable>();
        await table.UpsertRow(NextReminder(), Token);
        foreach (var (begin, end) in new[] { (0x7E123456u, 0x81234567u), (0xFE123456u, 0x01234567u) })
        {
            Assert.Equal(
                hashes.Where(hash => ReminderRowTests.IsBetween(hash, begin, end)).Order(),
                (await table.ReadRows(begin, end, Token)).Reminders.Select(static reminder => reminder.GrainId.GetUniformHashCode()).Order());
        }

        async Task<byte[]> WriteAsync(int subscribers)
        {
            var stream = new StreamState(StreamState.NextGuid(random), subscribers, random);
            await stream.WriteAsync(storage);
            return (await store.GetAsync(stream.KeyIn(storage), Token))!.Value.ReadBytes().ToArray();
        }

        ReminderEntry NextReminder()
        {
            var grain = GrainId.Create("order", $"{StreamState.NextGuid(random):N}");
            hashes.Add(grain.GetUniformHashCode());
            return new() { GrainId = grain, ReminderName = "check-the-order", StartAt = DateTime.UtcNow.AddDays(30), Period = TimeSpan.FromDays(1) };
        }
    }

    private static async Task FillAsync(GossipStore store, int count, Func<(string Key, MessagePayload Value)> next)
    {
        foreach (var rows in Enumerable.Range(0, count).Select(_ => next()).Chunk(StoreTransaction.MaxCount))
        {
            Assert.True(await store.CommitAsync(changes => Array.ForEach(rows, row => changes.Set(row.Key, row.Value)), Token));
        }
    }
}
