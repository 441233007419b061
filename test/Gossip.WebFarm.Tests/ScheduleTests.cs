using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Globalization;
using System.Threading.Channels;
using Gossip.Schedules;
using Gossip.Testing;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Xunit;

namespace Gossip.WebFarm.Tests;

[Virtual]
public sealed class ScheduleTests
{
    private static readonly ScheduleOptions Named = new() { Name = "failing" };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(MissedOccurrences.RunLatest, "03:20", "03:00", 2)]
    [InlineData(MissedOccurrences.RunAll, "03:20", "01:00", 0)]
    [InlineData(MissedOccurrences.Skip, "03:20", "04:00", 3)]
    [InlineData(MissedOccurrences.Skip, "01:00:30", "01:00", 0)]
    [InlineData(MissedOccurrences.RunLatest, "00:20", "01:00", 0)]
    public void Rule_chooses_among_missed_occurrences(MissedOccurrences rule, string now, string next, int skipped) =>
        Assert.Equal((At($"2027-01-01 {next}"), skipped), Parse("0 * * * *", new() { Missed = rule }).Next(At("2027-01-01"), At($"2027-01-01 {now}")));

    [Theory]
    [InlineData("30 2 * * *", "2027-03-27 01:30", "2027-03-28 01:00")] // 02:30 does not exist
    [InlineData("30 2 * * *", "2027-10-31 00:30", "2027-11-01 01:30")] // 02:30 exists twice
    [InlineData("30 * * * *", "2027-10-31 00:30", "2027-10-31 01:30")]
    public void Fixed_time_is_due_once_and_an_interval_goes_on_when_summer_time_changes(string cron, string last, string next)
    {
        TimeZoneInfo.TransitionTime Sunday(int month, int hour) =>
            TimeZoneInfo.TransitionTime.CreateFloatingDateRule(new(1, 1, 1, hour, 0, 0), month, 5, DayOfWeek.Sunday);
        var summer = TimeZoneInfo.AdjustmentRule.CreateAdjustmentRule(
            DateTime.MinValue, DateTime.MaxValue.Date, TimeSpan.FromHours(1), Sunday(3, 2), Sunday(10, 3));
        var zone = TimeZoneInfo.CreateCustomTimeZone("central", TimeSpan.FromHours(1), "", "", "", [summer]);
        Assert.Equal(At(next), Parse(cron, new() { TimeZone = zone }).Next(At(last), At(last)).Time);
    }

    [Theory]
    [InlineData("192.0.2.1", null, false, false)]
    [InlineData("192.0.2.1", "data", false, true)]
    [InlineData("192.0.2.1", null, true, true)]
    [InlineData("127.0.0.1", null, false, false)]
    public void Schedule_needs_a_data_directory(string address, string? directory, bool acceptsLoss, bool isValid)
    {
        using var services = new ServiceCollection().AddGossipSchedule<FailingJob>("0 3 * * *", Named).Configure<GossipOptions>(options =>
        {
            options.BindAddress = address;
            options.EncryptionKeys.Add(GossipKeys.Generate());
            options.Table = new TableOptions { InitialNodes = 3, DataDirectory = directory, AcceptLoss = acceptsLoss };
        }).BuildServiceProvider();

        var error = Record.Exception(() => services.GetRequiredService<IOptions<GossipOptions>>().Value);

        Assert.Equal(isValid, error is null);
        Assert.True(isValid || error!.Message.Contains("the last run of the schedule", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("0 25 * * *")]
    [InlineData("0 0 30 2 *")]
    [InlineData("daily")]
    public void Expression_that_is_invalid_or_never_due_is_named_at_once(string cron) =>
        Assert.Contains(
            $"'{cron}'", Assert.Throws<ArgumentException>(() => new ServiceCollection().AddGossipSchedule<FailingJob>(cron)).Message, StringComparison.Ordinal);

    [Fact]
    public void Schedule_without_a_name_is_refused()
    {
        var error = Assert.Throws<ArgumentException>(static () => new ServiceCollection().AddGossipSchedule<FailingJob>("@daily"));

        Assert.Contains("ScheduleOptions { Name", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_occurrence_starts_once_with_a_rising_token_through_a_cut_and_a_crash()
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b", "c");
        using var meter = new Meter("schedules");
        using var pool = new ThreadPoolMonitor();
        ConcurrentQueue<(string Node, Occurrence Occurrence)> runs = [];
        var runners = cluster.Nodes.Select(node => new ScheduleRunner(
            new("job", Application: null),
            Parse("*/5 * * * * *", new() { Missed = MissedOccurrences.RunAll }),
            (occurrence, _) => Task.Run(() => runs.Enqueue((node.Key, occurrence)), CancellationToken.None),
            node.Value.Locks,
            node.Value.Store.Unrestricted,
            pool,
            meter,
            NullLogger.Instance,
            cluster.Time)).ToList();
        await Task.WhenAll(runners.Select(static runner => runner.StartAsync(Token)));

        cluster.Cut(await NextLeaderAsync(previous: null));
        var second = await NextLeaderAsync(runs.Last().Node);
        cluster.Heal();
        await NextLeaderAsync(previous: null);
        await cluster.KillAsync(second);
        await NextLeaderAsync(second);

        Assert.All(runs.Zip(runs.Skip(1)), static pair =>
        {
            Assert.Equal(TimeSpan.FromSeconds(5), pair.Second.Occurrence.Time - pair.First.Occurrence.Time);
            Assert.True(pair.Second.Occurrence.Token > pair.First.Occurrence.Token);
        });
        await cluster.RunAsync(Task.WhenAll(runners.Select(static runner => runner.StopAsync(Token))), Token);

        async Task<string> NextLeaderAsync(string? previous)
        {
            var count = runs.Count;
            await cluster.UntilAsync(() => runs.Count > count + 4 && runs.Last().Node != previous, cancellationToken: Token);
            return runs.Last().Node;
        }
    }

    [Fact]
    [Smoke]
    [Real]
    public async Task Failing_job_on_one_node_runs_again_and_degrades_its_health_check()
    {
        await using var cluster = new LocalCluster();
        var runs = Channel.CreateUnbounded<Occurrence>();
        var app = await cluster.AddWebAsync(builder => builder.Services.AddSingleton(runs).AddGossipSchedule<FailingJob>("* * * * * *", Named)
            .Configure<GossipOptions>(static options => options.Table = new() { AcceptLoss = true }));

        Assert.True((await runs.NextAsync()).Time < (await runs.NextAsync()).Time);
        var sums = await app.MeasureAsync("gossip.schedule.", "web-farm.md", async () =>
        {
            for (var start = TimeProvider.System.GetUtcNow(); (await runs.NextAsync()).Time <= start;)
            {
                // Until a run has begun after the listener. It is counted before the next one begins.
            }

            await runs.NextAsync();
        });
        Assert.True(sums["occurrences"] > 0);
        var health = await app.Get<HealthCheckService>()
            .CheckHealthAsync(static check => check.Name.StartsWith("gossip-schedule", StringComparison.Ordinal), Token);
        Assert.Contains("no paper", health.Entries.Single().Value.Description, StringComparison.Ordinal);
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Throws<ArgumentException>(
            static () => new ServiceCollection().AddGossipSchedule<FailingJob>("@daily", Named).AddGossipSchedule<FailingJob>("@hourly", Named));
    }

    private static DateTimeOffset At(string utc) => DateTimeOffset.Parse(utc, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal);

    private static OccurrenceCalculator Parse(string cron, ScheduleOptions options) => OccurrenceCalculator.Parse(cron, options, At("2027-01-01"));

    private sealed class FailingJob(Channel<Occurrence> runs) : IScheduledJob
    {
        public Task RunAsync(Occurrence occurrence, CancellationToken cancellationToken)
        {
            runs.Writer.TryWrite(occurrence);
            throw new IOException("no paper");
        }
    }
}
