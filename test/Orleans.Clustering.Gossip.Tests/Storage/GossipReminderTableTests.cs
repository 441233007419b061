using System.Diagnostics;
using Gossip;
using Gossip.Tests;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>What Orleans expects of a table of reminders.</summary>
[Real]
public sealed class GossipReminderTableTests(StoreSilos silos, ITestOutputHelper output) : IClassFixture<StoreSilos>
{
    private static readonly DateTime Start = new(2027, 1, 2, 3, 4, 5, 678, DateTimeKind.Utc);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private IReminderTable Writer => silos.Service<IReminderTable>(0);

    private IReminderTable Reader => silos.Service<IReminderTable>(2);

    [Theory]
    [InlineData("daily")]
    [InlineData("foo/bar\\#b_a_z?")]
    [InlineData("%2F/ täglich 🕐")]
    public async Task Reminder_is_read_as_it_was_written(string name)
    {
        var reminder = New("orders/7 #?", name);

        var etag = await Writer.UpsertRow(reminder, Token);

        var read = await Reader.ReadRow(reminder.GrainId, name, Token);
        Assert.NotNull(read);
        Assert.Equal((reminder.GrainId, name, Start, reminder.Period, etag), (read.GrainId, read.ReminderName, read.StartAt, read.Period, read.ETag));
        Assert.Equal(DateTimeKind.Utc, read.StartAt.Kind);
    }

    [Fact]
    public async Task Reminders_of_one_grain_are_only_its_own()
    {
        var grain = $"{Guid.NewGuid()}";
        foreach (var (key, name) in new[] { (grain, "a"), (grain, "b"), ($"{grain}/a", "a"), ($"b/{grain}", "b") })
        {
            await Writer.UpsertRow(New(key, name), Token);
        }

        Assert.Equal(["a", "b"], (await Reader.ReadRows(GrainOf(grain), Token)).Reminders.Select(static reminder => reminder.ReminderName));
        Assert.Empty((await Reader.ReadRows(GrainOf("other"), Token)).Reminders);
        Assert.Null(await Reader.ReadRow(GrainOf(grain), "c", Token));
    }

    [Fact]
    public async Task An_update_replaces_the_reminder_and_its_etag_whatever_etag_it_has()
    {
        var reminder = New($"{Guid.NewGuid()}", "daily");
        var first = await Writer.UpsertRow(reminder, Token);
        (reminder.Period, reminder.ETag) = (TimeSpan.FromDays(2), "unknown");

        var second = await Writer.UpsertRow(reminder, Token);

        Assert.NotEqual(first, second);
        var read = Assert.Single((await Reader.ReadRows(reminder.GrainId, Token)).Reminders);
        Assert.Equal((TimeSpan.FromDays(2), second), (read.Period, read.ETag));
    }

    [Fact]
    public async Task Only_the_current_etag_removes_a_reminder_and_only_once()
    {
        var reminder = New($"{Guid.NewGuid()}", "daily");
        var old = await Writer.UpsertRow(reminder, Token);
        var current = await Writer.UpsertRow(reminder, Token);

        Assert.False(await Reader.RemoveRow(reminder.GrainId, "daily", old!, Token));
        Assert.False(await Reader.RemoveRow(reminder.GrainId, "daily", "no etag", Token));
        Assert.False(await Reader.RemoveRow(reminder.GrainId, "weekly", current!, Token));
        Assert.True(await Reader.RemoveRow(reminder.GrainId, "daily", current!, Token));
        Assert.False(await Reader.RemoveRow(reminder.GrainId, "daily", current!, Token));
        Assert.Null(await Writer.ReadRow(reminder.GrainId, "daily", Token));
    }

    [Fact]
    public async Task Updates_at_once_have_different_etags()
    {
        var reminder = New($"{Guid.NewGuid()}", "daily");
        var etags = await Task.WhenAll(Enumerable.Range(0, 10).Select(i => silos.Service<IReminderTable>(i % 3).UpsertRow(reminder, Token)));
        Assert.Equal(10, etags.Distinct(StringComparer.Ordinal).Count());
    }

    [Fact]
    [Long(IsSampled = true)]
    public async Task Range_of_hashes_has_exactly_its_reminders_among_ten_thousand()
    {
        var count = LongAttribute.Size(1_000, 10_000);
        await Writer.TestOnlyClearTable(Token);
        var reminders = Enumerable.Range(0, count).Select(static i => New($"{new Guid(i, 0, 0, new byte[8])}", "check-the-order")).ToList();
        var clock = Stopwatch.StartNew();
        foreach (var part in reminders.Chunk(250))
        {
            await Task.WhenAll(part.Select(reminder => Writer.UpsertRow(reminder, Token)));
        }

        output.WriteLine($"{count} reminders were written in {clock.Elapsed}");
        var hashes = reminders.Select(static reminder => reminder.GrainId.GetUniformHashCode()).Order().ToList();
        var (low, high) = (hashes[count / 3], hashes[count / 3 * 2]);
        clock.Restart();
        foreach (var (begin, end) in new[]
        {
            (0u, uint.MaxValue), (0u, 0u), (low, high), (high, low), (low, low), (low, low + 1), (uint.MaxValue, 0u), (low - 1, low),
        })
        {
            var expected = hashes.Where(hash => begin < end ? hash > begin && hash <= end : hash > begin || hash <= end);
            Assert.Equal(
                expected,
                (await Reader.ReadRows(begin, end, Token)).Reminders.Select(static reminder => reminder.GrainId.GetUniformHashCode()).Order());
        }

        output.WriteLine($"8 ranges were read in {clock.Elapsed}");
        await Writer.TestOnlyClearTable(Token);
        Assert.Empty((await Reader.ReadRows(0, 0, Token)).Reminders);
    }

    [Fact]
    public async Task Reminder_that_does_not_fit_is_refused_with_the_limit()
    {
        var store = silos.Service<GossipNode>(0).Store.Unrestricted;
        var reminder = New($"{Guid.NewGuid()}", "daily");
        var (value, keys) = (new byte[GossipStore.MaxValueSize], new List<string>());
        for (var size = value.Length; size > 0;)
        {
            keys.Add($"orleans/reminders/full/{keys.Count}");
            size /= await Record.ExceptionAsync(() => store.SetAsync(keys[^1], value[..size], Token)) is null ? 1 : 2;
        }

        var error = await Assert.ThrowsAsync<ReminderException>(() => Writer.UpsertRow(reminder, Token));
        Assert.Contains("share 'reminders'", error.Message, StringComparison.Ordinal);
        Assert.Contains($"the limit is {53 * 1024 * 1024}", error.Message, StringComparison.Ordinal);
        await Awaiting.UntilAsync(async () =>
            (await silos.Service<HealthCheckService>(1).CheckHealthAsync(Token)).Entries["gossip"] is { Status: HealthStatus.Degraded, Description: { } text }
            && text.Contains("share 'reminders'", StringComparison.Ordinal));

        foreach (var key in keys)
        {
            await store.DeleteAsync(key, cancellationToken: Token);
        }

        await Writer.UpsertRow(reminder, Token);
    }

    [Fact]
    public async Task Long_grain_key_is_refused_with_the_length_that_fits()
    {
        var error = await Assert.ThrowsAsync<ReminderException>(() => Writer.UpsertRow(New(new string('k', 600), "daily"), Token));

        var limit = GossipStore.MaxKeySize - ReminderRow.KeyOf(GrainOf("k"), "daily").Length + 1;
        Assert.Contains($"has 600 bytes of UTF-8, but with the reminder 'daily' the limit is {limit}.", error.Message, StringComparison.Ordinal);
        Assert.NotNull(await Writer.UpsertRow(New(new string('k', limit), "daily"), Token));
    }

    private static ReminderEntry New(string key, string name) =>
        new() { GrainId = GrainOf(key), ReminderName = name, StartAt = Start, Period = TimeSpan.FromMinutes(90) };

    private static GrainId GrainOf(string key) => GrainId.Create("order", key);
}
