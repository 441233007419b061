using System.Diagnostics.Metrics;
using System.Text;
using Gossip.Coordination;
using Gossip.Hosting;
using Gossip.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>The queues that hold the events of streams, on whole nodes in virtual time.</summary>
[Virtual]
public sealed class StoreQueuesTests
{
    private const int MiB = 1024 * 1024;
    private const string Queue = "orleans/streams/events/0/";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Reader_gets_each_acknowledged_value_once_and_in_order_through_cuts_and_a_crash(int seed)
    {
        var random = new Random(seed);
        string[] voters = ["a", "b", "c"];
        await using var cluster = await MemoryNodes.StartAsync(voters);
        await cluster.AddAsync("writer", static options => options.Client = true, Token);
        await cluster.AddAsync("reader", static options => options.Table!.Votes = false, Token);
        var read = Follow(cluster["reader"]);
        List<string> acknowledged = [];

        for (var number = 0; number < 120; number++)
        {
            if (number % 20 == 5 && number < 90)
            {
                cluster.Cut(random.Next(4) is var index and < 3 ? voters[index] : "reader");
            }
            else if (number % 20 == 15)
            {
                cluster.Heal();
                await cluster.AdvanceAsync(TimeSpan.FromSeconds(10), Token);
            }
            else if (number == 100)
            {
                await cluster.KillAsync(voters[random.Next(3)]);
            }

            try
            {
                await AppendAsync(cluster, "writer", $"{number}");
                acknowledged.Add($"{number}");
            }
            catch (CoordinationUnavailableException)
            {
                // It may be read or not.
            }
        }

        await cluster.UntilAsync(() => read.Contains(acknowledged[^1]), cancellationToken: Token);
        Assert.InRange(acknowledged.Count, 100, 120);
        Assert.Equal(acknowledged, read.Where(acknowledged.Contains));
    }

    [Fact]
    public async Task Backlog_is_bounded_takes_no_room_from_other_shares_and_shows_on_every_node()
    {
        await using var cluster = await MemoryNodes.StartAsync("backlog-voter");
        await cluster.AddAsync("backlog-reader", static options => options.Table!.Votes = false, Token);
        await cluster.RunAsync(cluster["backlog-voter"].Store.Unrestricted.SetAsync("own", 1, Token), Token);
        var before = (await cluster.RunAsync(cluster["backlog-voter"].GetTableStatusAsync(Token), Token)).StoreUsage!.Shares;
        var start = cluster.Time.GetUtcNow();
        for (var i = 0; i < 15; i++)
        {
            await AppendAsync(cluster, "backlog-reader", new string('x', MiB));
        }

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(60), Token);
        var error = await Assert.ThrowsAsync<CoordinationLimitException>(() => AppendAsync(cluster, "backlog-reader", new string('x', MiB)));

        Assert.Equal(16 * MiB, error.Limit);
        Assert.DoesNotContain(before, static share => share.Name == "events");
        foreach (var node in cluster.Nodes.Values)
        {
            var shares = (await cluster.RunAsync(node.GetTableStatusAsync(Token), Token)).StoreUsage!.Shares;
            var health = await cluster.RunAsync(new GossipHealthCheck(node).CheckHealthAsync(new HealthCheckContext(), Token), Token);
            Assert.Equal(before.Select(static share => share.Limit), shares.SkipLast(1).Select(static share => share.Limit));
            Assert.InRange(shares[^1].Oldest!.Value, start.AddSeconds(-5), start.AddSeconds(1));
            Assert.Equal(HealthStatus.Degraded, health.Status);
            Assert.Contains("share 'events' is 93 % full", health.Description, StringComparison.Ordinal);
            Assert.InRange(MeasureAge(node), 60, 70);
        }
    }

    [Fact]
    public async Task Import_keeps_the_order_for_a_reader_that_is_already_further()
    {
        using var backup = new MemoryStream();
        string[] values = [.. Enumerable.Range(0, 400).Select(static number => $"{number}")];
        await using (var old = await MemoryNodes.StartAsync("a"))
        {
            foreach (var value in values)
            {
                await AppendAsync(old, "a", value);
            }

            await old.RunAsync(old["a"].Store.ExportAsync(backup, cancellationToken: Token), Token);
            backup.Position = 0;
            using var reader = new BackupReader(backup, copy: null, Token);
            await reader.ReadAsync(static block =>
            {
                Assert.All(block, static entry => Assert.False(entry.NewerFields.IsEmpty));
                return default;
            });
            backup.Position = 0;
            await old.RunAsync(old["a"].Store.ImportAsync(backup, Token), Token);
            Assert.Equal(values.Length, (await old.RunAsync(old["a"].Store.Unrestricted.ListAsync(Queue, Token), Token)).Count); // it had them all
        }

        await using var cluster = await MemoryNodes.StartAsync("x", "y", "z");
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1), Token);
        var read = Follow(cluster["y"]);
        await AppendAsync(cluster, "x", "before");
        backup.Position = 0;

        await cluster.RunAsync(cluster["z"].Store.ImportAsync(backup, Token), Token);
        await AppendAsync(cluster, "x", "after");

        await cluster.UntilAsync(() => read.Contains("after"), cancellationToken: Token);
        Assert.Equal(["before", .. values, "after"], read);
    }

    [Fact]
    public async Task Import_puts_a_copy_in_the_place_of_its_original()
    {
        using var backup = new MemoryStream();
        await using (var old = await MemoryNodes.StartAsync("a"))
        {
            var first = await AppendAsync(old, "a", "first");
            await AppendAsync(old, "a", "second");
            var copy = new RequeuedEntry(first, QueuedAt: 1, "rest of the first"u8.ToArray());
            await old.RunAsync(old["a"].Store.Queues.AppendAsync(new([new(Queue, copy.Encode())], MiB), Token), Token);
            await old.RunAsync(old["a"].Store.ExportAsync(backup, cancellationToken: Token), Token);
        }

        await using var cluster = await MemoryNodes.StartAsync("x");
        var read = Follow(cluster["x"]);
        backup.Position = 0;

        await cluster.RunAsync(cluster["x"].Store.ImportAsync(backup, Token), Token);

        await cluster.UntilAsync(() => read.Contains("second"), cancellationToken: Token);
        Assert.Equal(["rest of the first", "second"], read);
    }

    [Fact]
    public void Stored_append_and_state_never_change()
    {
        const string Append = "10E807082192021F0A196F726C65616E732F73747265616D732F6576656E74732F302F1202686998028020";
        string[] pieces =
        [
            "0A370A296F726C65616E732F73747265616D732F6576656E74732F302F3030303030303030303030303031303110011A02686920810238E807",
            "1A3808810240FF014A3008810212296F726C65616E732F73747265616D732F6576656E74732F302F303030303030303030303030303130312001205B288020",
        ];
        var append = new AppendToQueues([new QueuedValue(Queue, "hi"u8.ToArray())], 4096) { Floor = 1000 };
        var state = CoordinationState.Empty.Apply(new EnlargeStore { Floor = 255 }, out _).Apply(append, out _);

        var read = pieces.Aggregate(CoordinationState.Empty, static (start, piece) => (CoordinationState)start.WithPiece(Convert.FromHexString(piece))!);

        Assert.Equal(Append, Convert.ToHexString(OperationFormat.Encode(append)));
        Assert.Equal(pieces, state.PiecesSince(CoordinationState.Empty).Select(Convert.ToHexString));
        Assert.Equal((4096, 91), (read.BacklogLimit, read.Shares.Events));
        Assert.Equal(1000, read.Find($"{Queue}0000000000000101")!.QueuedAt);
    }

    private static Task<long> AppendAsync(GossipTestCluster cluster, string node, string value) =>
        cluster.RunAsync(cluster[node].Store.Queues.AppendAsync(new([new(Queue, Encoding.UTF8.GetBytes(value))], 16 * MiB), Token), Token);

    private static List<string> Follow(GossipNode node)
    {
        List<string> read = [];
        _ = ReadAsync();
        return read;

        async Task ReadAsync()
        {
            await foreach (var answer in node.Store.Queues.FollowAsync(Queue, Token))
            {
                read.AddRange(answer.Entries.Select(static entry => Encoding.UTF8.GetString(entry.Value.Span)));
            }
        }
    }

    private static long MeasureAge(GossipNode node)
    {
        List<long> values = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "gossip.store.backlog.age")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, value, tags, _) =>
        {
            if (Equals(tags.ToArray().ToDictionary()["gossip.node"], node.View.Local.Name))
            {
                values.Add(value);
            }
        });
        listener.Start();
        listener.RecordObservableInstruments();
        return Assert.Single(values);
    }
}
