using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Globalization;
using Gossip.Schedules;
using Gossip.Testing;
using Gossip.Tests.Security;
using Xunit;

namespace Gossip.WebFarm.Tests;

/// <summary>A schedule passes from one leader to the next.</summary>
[Virtual]
public sealed class ScheduleLeaderTests : IAsyncLifetime
{
    private readonly Meter _meter = new("schedules");
    private readonly LogLines _log = new();
    private readonly ThreadPoolMonitor _pool = new();
    private readonly List<ScheduleRunner> _runners = [];
    private readonly ConcurrentQueue<(string Node, DateTimeOffset Time)> _runs = [];
    private GossipTestCluster _cluster = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _cluster = await MemoryNodes.StartAsync("a", "b");

    public async ValueTask DisposeAsync()
    {
        await _cluster.RunAsync(Task.WhenAll(_runners.Select(static runner => runner.StopAsync(Token))), Token);
        await _cluster.DisposeAsync();
        _meter.Dispose();
        _log.Dispose();
        _pool.Dispose();
    }

    [Theory]
    [InlineData("0 3 * * *", "0 4 * * *", 0)]
    [InlineData("0 3 * * *", "0 3,4 * * *", 0)]
    [InlineData("0 3 * * *", "0 3 * * *", 1)]
    [InlineData("0 4 * * *", "0 4 * * *", 0)] // a node of 0.3 has led in between
    [InlineData(null, "0 4 * * *", 0)] // only such nodes have led
    [InlineData(null, "0 3 * * *", 1)]
    public async Task Only_an_unchanged_expression_has_missed_occurrences(string? before, string after, int runs)
    {
        if (before is not null)
        {
            await LeadAsync("a", before);
            await _cluster.RunAsync(_runners[0].StopAsync(Token), Token);
        }

        var last = new DateTimeOffset(_cluster.Time.GetUtcNow().Date, TimeSpan.Zero).AddDays(-2).AddHours(3);
        await _cluster.RunAsync(_cluster["a"].Store.Unrestricted.SetAsync("schedules/job", last.ToString("O", CultureInfo.InvariantCulture), Token), Token);
        await LeadAsync("b", after);

        Assert.Equal(runs, _runs.Count);
        var record = await _cluster.RunAsync(_cluster["a"].Store.Unrestricted.GetAsync("schedules/job", Token), Token);
        Assert.True(DateTimeOffset.ParseExact(record!.ReadText(), "O", CultureInfo.InvariantCulture) > last); // as 0.3 reads it
    }

    [Theory]
    [InlineData("shop", "billing", 2)]
    [InlineData(null, "billing", 2)]
    [InlineData("shop", null, 2)]
    [InlineData("shop", "shop", 1)]
    public async Task Each_application_has_its_own_schedule_of_a_name(string? one, string? other, int runsPerOccurrence)
    {
        await StartAsync("a", "* * * * *", application: one);
        await StartAsync("b", "* * * * *", application: other);

        await _cluster.UntilAsync(() => _runs.DistinctBy(static run => run.Time).Count() == 3, TimeSpan.FromMinutes(5), Token);

        Assert.Equal(runsPerOccurrence, _runs.GroupBy(static run => run.Time).ElementAt(1).Count());
    }

    [Fact]
    public async Task Named_application_continues_the_lock_and_the_record_of_the_last_release()
    {
        var last = new DateTimeOffset(_cluster.Time.GetUtcNow().Date, TimeSpan.Zero).AddDays(-2).AddHours(3);
        await _cluster.RunAsync(_cluster["a"].Store.Unrestricted.SetAsync("schedules/job", last.ToString("O", CultureInfo.InvariantCulture), Token), Token);
        var oldLeader = await _cluster.RunAsync(_cluster["a"].Locks.AcquireAsync("schedules/job", cancellationToken: Token), Token);

        await StartAsync("b", "0 3 * * *", application: "shop");
        await _cluster.RunAsync(Task.Delay(TimeSpan.FromSeconds(20), _cluster.Time, Token), Token);
        Assert.Empty(_runs);

        await _cluster.RunAsync(oldLeader.ReleaseAsync(), Token);
        await _cluster.UntilAsync(() => _runs.Count == 1, cancellationToken: Token);
    }

    [Fact]
    public async Task Starved_leader_resigns_and_the_next_starts_the_job()
    {
        await LeadAsync("a", "* * * * * *", new StuckTimers(_cluster.Time));
        var earlier = _runs.Count;
        await StartAsync("b", "* * * * * *");
        await StarveAsync();

        Assert.Equal(["b"], _runs.Skip(earlier).Select(static run => run.Node).Distinct());
        Assert.Distinct(_runs.Select(static run => run.Time));
        Assert.Equal(1, _log.Count("resigns"));
    }

    [Fact]
    public async Task Starved_leader_stays_while_its_job_runs()
    {
        await StartAsync("a", "* * * * * *", isEndless: true);
        await _cluster.UntilAsync(() => !_runs.IsEmpty, cancellationToken: Token);
        await StartAsync("b", "* * * * * *");
        await StarveAsync();

        Assert.Single(_runs);
    }

    [Fact]
    [Real]
    public async Task Watch_takes_back_the_record_and_then_ends_the_term_off_the_pool()
    {
        var (term, wasUndone) = (new LeaderTerm(TimeSpan.Zero, _cluster.Time), false);
        term.TryExpect(_cluster.Time.GetUtcNow(), () => Task.FromResult(wasUndone = !term.Abandoned.IsCompleted));
        var usedPool = term.Abandoned.ContinueWith(
            static _ => Thread.CurrentThread.IsThreadPoolThread, Token, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        _pool.Starved += term.OnStarved;
        _pool.Start(static () => new TaskCompletionSource().Task);

        Assert.False(await usedPool.WaitAsync(TimeSpan.FromMinutes(1), Token));
        Assert.True(wasUndone);
        Assert.False(term.TryStartJob());
    }

    private async Task StarveAsync()
    {
        for (var second = 0; second < 15; second++)
        {
            await Task.Run(_pool.Report, Token);
            await _cluster.AdvanceAsync(TimeSpan.FromSeconds(1), Token);
        }
    }

    private async Task LeadAsync(string node, string cron, TimeProvider? time = null)
    {
        var count = _log.Count("'job' is next due at");
        await StartAsync(node, cron, time);
        await _cluster.UntilAsync(() => _log.Count("'job' is next due at") > count, cancellationToken: Token);
    }

    private Task StartAsync(string node, string cron, TimeProvider? time = null, bool isEndless = false, string? application = null)
    {
        var timetable = OccurrenceCalculator.Parse(cron, new(), _cluster.Time.GetUtcNow());
        _runners.Add(new ScheduleRunner(
            new("job", application), timetable, RunAsync, _cluster[node].Locks, _cluster[node].Store.Unrestricted, _pool, _meter, _log, time ?? _cluster.Time));
        return _runners[^1].StartAsync(Token);

        Task RunAsync(Occurrence occurrence, CancellationToken cancellationToken)
        {
            _runs.Enqueue((node, occurrence.Time));
            return isEndless ? Task.Delay(Timeout.Infinite, cancellationToken) : Task.CompletedTask;
        }
    }

    private sealed class StuckTimers(TimeProvider time) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => time.GetUtcNow();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            time.CreateTimer(static _ => { }, state, dueTime, period);
    }
}
