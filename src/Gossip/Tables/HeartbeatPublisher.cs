using System.Diagnostics.CodeAnalysis;
using Gossip.Engine;

namespace Gossip.Tables;

/// <summary>
/// Publishes the heartbeats reported on this node, as one fact (a gossiped key-value pair) per row. A fact's time never decreases, and the fact is removed
/// after its row is removed. Thread-safe.
/// </summary>
[SuppressMessage("Reliability", "CA1001", Justification = "The semaphore has no wait handle, so there is nothing to release.")]
internal sealed class HeartbeatPublisher(ISystemFacts facts)
{
    /// <summary>
    /// The maximum number of rows for which a node publishes heartbeats. A node usually has one row. The limit leaves room for the library's other facts.
    /// </summary>
    public const int MaxRows = 256;

    /// <summary>Serializes changes, so that an earlier time never overwrites a later one.</summary>
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly Dictionary<string, Published> _published = new(StringComparer.Ordinal);
    private long _count;

    /// <summary>
    /// The number of heartbeats published so far. Capture it before reading the table. If the result lacks a row whose heartbeat was published before the read
    /// began, that row does not exist. If the heartbeat was published later, the row may just have been added after the read.
    /// </summary>
    public long Mark => Volatile.Read(ref _count);

    /// <exception cref="TableLimitException">The node publishes heartbeats of too many rows.</exception>
    public async Task PublishAsync(string key, DateTimeOffset time, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            var reported = _published.GetValueOrDefault(key);
            if (reported is { IsCertain: true } && reported.Time >= time)
            {
                return;
            }

            if (reported is null && _published.Count == MaxRows)
            {
                throw new TableLimitException(
                    "The number of rows for which this node publishes heartbeats", MaxRows + 1, MaxRows, "Send heartbeats from the node that owns the row.");
            }

            // SetAsync may publish the time even if it throws, so record the time first. A later attempt then cannot lower it, and RemoveOrphansAsync still
            // removes the fact.
            var latest = reported?.Time > time ? reported.Time : time;
            var mark = Interlocked.Increment(ref _count);
            _published[key] = new Published(latest, mark, IsCertain: false);
            await facts.SetAsync(FactOf(key), latest.ToUniversalTime(), cancellationToken).ConfigureAwait(false);
            _published[key] = new Published(latest, mark, IsCertain: true);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Removes the heartbeats of removed rows. If that fails, or another change is in progress, the work is left to the next call.</summary>
    /// <param name="table">The result of a read.</param>
    /// <param name="mark">The value of <see cref="Mark"/> before that read.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task RetractAsync(TableSnapshot table, long mark, CancellationToken cancellationToken)
    {
        if (mark == 0 || !await _turn.WaitAsync(TimeSpan.Zero, cancellationToken).ConfigureAwait(false))
        {
            return;
        }

        try
        {
            foreach (var (key, _) in _published.Where(reported => reported.Value.Mark <= mark && table.Find(reported.Key) is null).ToArray())
            {
                await facts.SetAsync(FactOf(key), null, cancellationToken).ConfigureAwait(false);
                _published.Remove(key);
            }
        }
        catch (GossipException)
        {
            // The node is stopping, and its facts end with it.
        }
        finally
        {
            _turn.Release();
        }
    }

    private static string FactOf(string key) => TableFacts.HeartbeatPrefix + HeartbeatName.Of(key);

    private sealed record Published(DateTimeOffset Time, long Mark, bool IsCertain);
}
