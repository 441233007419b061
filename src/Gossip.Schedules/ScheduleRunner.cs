using System.Diagnostics.Metrics;
using System.Globalization;
using Gossip.Runtime;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Schedules;

/// <summary>
/// Runs one schedule while this node leads it. An occurrence is recorded in the store before it starts, by a write that only the leader can make. So
/// none starts twice.
/// </summary>
internal sealed partial class ScheduleRunner(
    ScheduleName schedule,
    OccurrenceCalculator timetable,
    Func<Occurrence, CancellationToken, Task> job,
    IGossipLocks locks,
    IGossipStore store,
    ThreadPoolMonitor pool,
    Meter meter,
    ILogger logger,
    TimeProvider time) : BackgroundService, IHostedLifecycleService, IHealthCheck
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan ClaimPause = TimeSpan.FromSeconds(1);

    /// <summary>How late a job may be before a leader with a starved thread pool resigns.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(5);

    /// <summary>A wait reads the wall clock again after this time, because that clock can be set.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(1);

    private readonly SafeInstrument<long> _occurrences =
        new(meter.CreateCounter<long>("gossip.schedule.occurrences", "{occurrence}", "Occurrences by their outcome."), logger);

    private readonly SafeInstrument<double> _durations = new(meter.CreateHistogram<double>("gossip.schedule.duration", "s", "How long the job ran."), logger);
    private volatile Exception? _failure;

    /// <summary>Each resignation in a row lengthens the start timeout, so a job still starts if all nodes are slow.</summary>
    private int _resignations;

    /// <summary>Known before this node first campaigns.</summary>
    private ScheduleKeys? _keys;

    private string Name => schedule.Text;

    private string Key => _keys!.Record;

    private string ExpressionKey => _keys!.Expression;

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) => Task.FromResult(
        _failure is { } error ? HealthCheckResult.Degraded($"The schedule '{Name}' has failed: {error.Message}", error) : HealthCheckResult.Healthy());

    /// <summary>Ends the schedule before the host stops the node or the silo, in whatever order they were added.</summary>
    public Task StoppingAsync(CancellationToken cancellationToken) => StopAsync(cancellationToken);

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                _keys ??= await ClaimAsync(stoppingToken).ConfigureAwait(false);
                await locks.LeadAsync(Key, LeadAsync, options: null, stoppingToken).ConfigureAwait(false);
                await Task.Yield(); // a node that has resigned is no candidate until its pool works
            }
            catch (Exception e) when (stoppingToken.IsCancellationRequested
                || e is GossipStateException { State: GossipNodeState.Stopping or GossipNodeState.Stopped })
            {
                return;
            }
            catch (Exception e) when (e is GossipException or FormatException or InvalidOperationException)
            {
                _failure = e;
                LogBroken(logger, Name, e);
                await Task.Delay(RetryPause, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                _failure = null; // another node may lead now
            }
        }
    }

    [LoggerMessage(950, LogLevel.Error, "The job of the schedule '{Name}' failed for {Time}. That occurrence is not repeated.")]
    private static partial void LogFailed(ILogger logger, string name, DateTimeOffset time, Exception error);

    [LoggerMessage(951, LogLevel.Warning, "The schedule '{Name}' skips {Count} missed occurrences, and continues with {Time}.")]
    private static partial void LogSkipped(ILogger logger, string name, int count, DateTimeOffset time);

    [LoggerMessage(952, LogLevel.Error, "The schedule '{Name}' cannot access its entries in the store. It retries, and starts no job until it succeeds.")]
    private static partial void LogBroken(ILogger logger, string name, Exception error);

    [LoggerMessage(
        953, LogLevel.Warning,
        "The job of the schedule '{Name}' was cancelled for {Time}, because this node is no longer the leader. That occurrence is not repeated.")]
    private static partial void LogCancelled(ILogger logger, string name, DateTimeOffset time);

    [LoggerMessage(954, LogLevel.Information, "The schedule '{Name}' is next due at {Time:O}. This node is its leader.")]
    private static partial void LogNext(ILogger logger, string name, DateTimeOffset time);

    [LoggerMessage(955, LogLevel.Information,
        "The expression or time zone of the schedule '{Name}' has changed, so no occurrence before {Time:O} counts as missed.")]
    private static partial void LogChanged(ILogger logger, string name, DateTimeOffset time);

    [LoggerMessage(
        956,
        LogLevel.Warning,
        "This node resigns as the leader of the schedule '{Name}', because its thread pool is too busy to start the job. Look for code that blocks threads.")]
    private static partial void LogResigned(ILogger logger, string name);

    [LoggerMessage(957, LogLevel.Warning, "The schedule '{Name}' may miss {Time}: its leader resigned, and could not hand it over. Check whether the job ran.")]
    private static partial void LogNotPassedOn(ILogger logger, string name, DateTimeOffset time, Exception error);

    /// <summary>Waits for the store in silence, as an election does. The health check <c>gossip</c> reports its absence.</summary>
    private async Task<ScheduleKeys> ClaimAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await schedule.ClaimAsync(store, cancellationToken).ConfigureAwait(false);
            }
            catch (CoordinationUnavailableException)
            {
                await Task.Delay(ClaimPause, time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private async Task LeadAsync(GossipLock leadership, CancellationToken cancellationToken)
    {
        var term = new LeaderTerm(StartTimeout * (_resignations + 1), time);
        pool.Starved += term.OnStarved;
        try
        {
            var first = await Task.WhenAny(FollowTimetableAsync(term, leadership, cancellationToken), term.Abandoned).ConfigureAwait(false);
            await first.ConfigureAwait(false);
            _resignations++;
            LogResigned(logger, Name);
        }
        finally
        {
            pool.Starved -= term.OnStarved;
            _failure = null; // the next leader reports from now on
        }
    }

    /// <summary>Returns only after a resignation.</summary>
    private async Task FollowTimetableAsync(LeaderTerm term, GossipLock leadership, CancellationToken cancellationToken)
    {
        try
        {
            var last = await ReadLastAsync(leadership, cancellationToken).ConfigureAwait(false);
            DateTimeOffset? logged = null;
            while (true)
            {
                var now = time.GetUtcNow();
                var previous = last;
                var (next, skipped) = timetable.Next(last, now);
                var undo = new Lazy<Task>(() => UndoAsync(next, previous, leadership));
                var isDue = next <= now;
                var isStillLeading = isDue ? term.TryExpect(now, () => undo.Value) : term.TryExpect(next);
                if (!isStillLeading)
                {
                    return;
                }

                if (!isDue)
                {
                    var wait = next - now + TimeSpan.FromMilliseconds(1); // timers round down
                    if (logged is null || (logged != next && wait > LongestWait))
                    {
                        logged = next;
                        LogNext(logger, Name, next);
                    }

                    await Task.Delay(wait < LongestWait ? wait : LongestWait, time, cancellationToken).ConfigureAwait(false);
                    continue;
                }

                last = next;
                var entry = await RecordAsync(next, leadership, cancellationToken).ConfigureAwait(false);
                if (!term.TryStartJob())
                {
                    await undo.Value.ConfigureAwait(false);
                    return;
                }

                _resignations = 0;
                if (skipped > 0)
                {
                    LogSkipped(logger, Name, skipped, next);
                    Count(skipped, "skipped");
                }

                await RunAsync(new Occurrence(next, entry.Version, leadership), cancellationToken).ConfigureAwait(false);
            }
        }
        catch (GossipException) when (term.HasResigned)
        {
            // The lock is released, and the next leader goes on.
        }
    }

    /// <summary>Gets the time after which occurrences are due. A new or changed schedule begins at the present.</summary>
    private async Task<DateTimeOffset> ReadLastAsync(GossipLock leadership, CancellationToken cancellationToken)
    {
        var expression = (await store.GetAsync(ExpressionKey, cancellationToken).ConfigureAwait(false))?.ReadText();
        var entry = await store.GetAsync(Key, cancellationToken).ConfigureAwait(false)
            ?? await RecordAsync(OccurrenceCalculator.Beginning(time.GetUtcNow()), leadership, cancellationToken).ConfigureAwait(false);
        var last = DateTimeOffset.ParseExact(entry.ReadText(), "O", CultureInfo.InvariantCulture);
        if ((expression is not null && expression != timetable.Text) || timetable.IsForeign(last))
        {
            var now = time.GetUtcNow();
            last = OccurrenceCalculator.Beginning(now > last ? now : last);
            await RecordAsync(last, leadership, cancellationToken).ConfigureAwait(false);
            LogChanged(logger, Name, last);
        }

        if (expression != timetable.Text)
        {
            await store.SetAsync(ExpressionKey, timetable.Text, new SetOptions { While = leadership }, cancellationToken).ConfigureAwait(false);
        }

        return last;
    }

    /// <summary>Takes back the record of an occurrence that this node will not start, so the next leader starts it.</summary>
    private async Task UndoAsync(DateTimeOffset occurrence, DateTimeOffset previous, GossipLock leadership)
    {
        try
        {
            var text = previous.ToString("O", CultureInfo.InvariantCulture);
            await store.SetAsync(Key, text, new SetOptions { While = leadership }, CancellationToken.None).ConfigureAwait(false);
        }
        catch (GossipException e)
        {
            LogNotPassedOn(logger, Name, occurrence, e);
        }
    }

    /// <summary>Repeats a write whose outcome is unknown. If this node gave up, an occurrence could be recorded and never start.</summary>
    private async Task<StoreEntry> RecordAsync(DateTimeOffset occurrence, GossipLock leadership, CancellationToken cancellationToken)
    {
        var text = occurrence.ToString("O", CultureInfo.InvariantCulture);
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                return (await store.SetAsync(Key, text, new SetOptions { While = leadership }, CancellationToken.None).ConfigureAwait(false))!;
            }
            catch (CoordinationUnavailableException e)
            {
                cancellationToken.ThrowIfCancellationRequested();
                _failure = e;
                LogBroken(logger, Name, e);
                await Task.Delay(RetryPause, time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private async Task RunAsync(Occurrence occurrence, CancellationToken cancellationToken)
    {
        var start = time.GetTimestamp();
        try
        {
            await job(occurrence, cancellationToken).ConfigureAwait(false);
            _failure = null;
        }
        catch (Exception e) when (cancellationToken.IsCancellationRequested
            && e is OperationCanceledException or ObjectDisposedException or LockLostException or GossipStoppedException or GossipStateException)
        {
            _failure = e;
            LogCancelled(logger, Name, occurrence.Time);
        }
#pragma warning disable CA1031 // the application's job must not end its schedule
        catch (Exception e)
#pragma warning restore CA1031
        {
            _failure = e;
            LogFailed(logger, Name, occurrence.Time, e);
        }

        _durations.Record(time.GetElapsedTime(start).TotalSeconds, new() { { "schedule", Name } });
        Count(1, _failure is null ? "succeeded" : "failed");
    }

    private void Count(int count, string outcome) => _occurrences.Record(count, new() { { "schedule", Name }, { "outcome", outcome } });
}
