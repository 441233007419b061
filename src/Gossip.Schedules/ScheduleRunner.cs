using System.Diagnostics.Metrics;
using System.Globalization;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Schedules;

/// <summary>
/// Runs one schedule while this node leads it. An occurrence is recorded in the store before it starts, by a write that only the leader can make. So
/// none starts twice.
/// </summary>
internal sealed partial class ScheduleRunner(
    string name,
    Timetable timetable,
    Func<Occurrence, CancellationToken, Task> job,
    IGossipLocks locks,
    IGossipStore store,
    Meter meter,
    ILogger logger,
    TimeProvider time) : BackgroundService, IHostedLifecycleService, IHealthCheck
{
    public const string Prefix = "schedules/";

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(5);

    /// <summary>A wait reads the wall clock again after this time, because that clock can be set.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(1);

    private readonly Counter<long> _occurrences = meter.CreateCounter<long>("gossip.schedule.occurrences", "{occurrence}", "Occurrences by their outcome.");
    private readonly Histogram<double> _durations = meter.CreateHistogram<double>("gossip.schedule.duration", "s", "How long the job ran.");
    private volatile Exception? _failure;

    private string Key => Prefix + name;

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) => Task.FromResult(
        _failure is { } error ? HealthCheckResult.Degraded($"The schedule '{name}' has failed: {error.Message}", error) : HealthCheckResult.Healthy());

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
                await locks.LeadAsync(Key, LeadAsync, options: null, stoppingToken).ConfigureAwait(false);
            }
            catch (Exception e) when (stoppingToken.IsCancellationRequested
                || e is GossipStateException { State: GossipNodeState.Stopping or GossipNodeState.Stopped })
            {
                return;
            }
            catch (Exception e) when (e is GossipException or FormatException or InvalidOperationException)
            {
                LogBroken(logger, name, Key, _failure = e);
                await Task.Delay(RetryPause, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                _failure = null; // another node may lead now
            }
        }
    }

    [LoggerMessage(950, LogLevel.Error, "The job of the schedule '{Name}' failed for {Time}. That occurrence is not repeated.")]
    private static partial void LogFailed(ILogger logger, string name, DateTimeOffset time, Exception error);

    [LoggerMessage(951, LogLevel.Warning, "The schedule '{Name}' skips {Count} missed occurrences, and goes on with {Time}.")]
    private static partial void LogSkipped(ILogger logger, string name, int count, DateTimeOffset time);

    [LoggerMessage(952, LogLevel.Error, "The schedule '{Name}' cannot use its entry '{Key}' of the store, and tries again. It starts no job meanwhile.")]
    private static partial void LogBroken(ILogger logger, string name, string key, Exception error);

    [LoggerMessage(
        953, LogLevel.Warning, "The job of the schedule '{Name}' was cancelled for {Time}, because this node stops leading. That occurrence is not repeated.")]
    private static partial void LogCancelled(ILogger logger, string name, DateTimeOffset time);

    private async Task LeadAsync(GossipLock leadership, CancellationToken cancellationToken)
    {
        try
        {
            var entry = await store.GetAsync(Key, cancellationToken).ConfigureAwait(false)
                ?? await RecordAsync(time.GetUtcNow(), leadership, cancellationToken).ConfigureAwait(false);
            for (var last = DateTimeOffset.ParseExact(entry.ReadText(), "O", CultureInfo.InvariantCulture); ;)
            {
                var now = time.GetUtcNow();
                var (next, skipped) = timetable.Next(last, now);
                if (next > now)
                {
                    var wait = next - now + TimeSpan.FromMilliseconds(1); // timers round down
                    await Task.Delay(wait < LongestWait ? wait : LongestWait, time, cancellationToken).ConfigureAwait(false);
                    continue;
                }

                entry = await RecordAsync(last = next, leadership, cancellationToken).ConfigureAwait(false);
                if (skipped > 0)
                {
                    LogSkipped(logger, name, skipped, next);
                    Count(skipped, "skipped");
                }

                await RunAsync(new Occurrence(next, entry.Version, leadership), cancellationToken).ConfigureAwait(false);
            }
        }
        finally
        {
            _failure = null; // the next leader reports from now on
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
                LogBroken(logger, name, Key, _failure = e);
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
            LogCancelled(logger, name, occurrence.Time);
        }
#pragma warning disable CA1031 // the application's job must not end its schedule
        catch (Exception e)
#pragma warning restore CA1031
        {
            LogFailed(logger, name, occurrence.Time, _failure = e);
        }

        _durations.Record(time.GetElapsedTime(start).TotalSeconds, new KeyValuePair<string, object?>("schedule", name));
        Count(1, _failure is null ? "succeeded" : "failed");
    }

    private void Count(int count, string outcome) => _occurrences.Add(count, new("schedule", name), new KeyValuePair<string, object?>("outcome", outcome));
}
