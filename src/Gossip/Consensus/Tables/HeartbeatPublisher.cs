using System.Diagnostics.CodeAnalysis;
using Gossip.Runtime;

namespace Gossip.Tables;

/// <summary>
/// Publishes the heartbeats reported on this node, as one metadata entry per row. An entry's time never decreases, and the entry is removed
/// after its row is removed. Thread-safe.
/// </summary>
[SuppressMessage("Reliability", "CA1001", Justification = "The semaphore has no wait handle, so there is nothing to release.")]
internal sealed class HeartbeatPublisher(INodeContext node)
{
    /// <summary>
    /// The maximum number of rows for which a node publishes heartbeats. A node usually has one row. The limit leaves room for the library's other entries.
    /// </summary>
    public const int MaxRows = 256;

    /// <summary>Serializes changes, so that an earlier time never overwrites a later one.</summary>
    private readonly SemaphoreSlim _semaphore = new(1, 1);
    private readonly Dictionary<string, Published> _published = new(StringComparer.Ordinal);
    private long _sequence;

    /// <summary>
    /// The number of heartbeats published so far. Capture it before reading the table. If the result lacks a row whose heartbeat was published before the read
    /// began, that row does not exist. If the heartbeat was published later, the row may just have been added after the read.
    /// </summary>
    public long Sequence => Volatile.Read(ref _sequence);

    /// <exception cref="TableLimitException">The node publishes heartbeats of too many rows.</exception>
    public async Task PublishAsync(string key, DateTimeOffset time, CancellationToken cancellationToken)
    {
        await _semaphore.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            var previous = _published.GetValueOrDefault(key);
            if (previous is { IsConfirmed: true } && previous.Time >= time)
            {
                return;
            }

            if (previous is null && _published.Count == MaxRows)
            {
                throw new TableLimitException(
                    "The number of rows for which this node publishes heartbeats", MaxRows + 1, MaxRows, "Send heartbeats from the node that owns the row.");
            }

            // AnnounceAsync may publish the time even if it throws, so record the time first. A later attempt then cannot lower it, and RemoveOrphansAsync
            // still removes the entry.
            var latest = previous?.Time > time ? previous.Time : time;
            var sequence = Interlocked.Increment(ref _sequence);
            _published[key] = new Published(latest, sequence, IsConfirmed: false);
            await node.AnnounceAsync(GetMetadataKey(key), latest.ToUniversalTime(), cancellationToken).ConfigureAwait(false);
            _published[key] = new Published(latest, sequence, IsConfirmed: true);
        }
        finally
        {
            _semaphore.Release();
        }
    }

    /// <summary>Removes the heartbeats of removed rows. If that fails, or another change is in progress, the work is left to the next call.</summary>
    /// <param name="table">The result of a read.</param>
    /// <param name="sequence">The value of <see cref="Sequence"/> before that read.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task RemoveOrphansAsync(TableSnapshot table, long sequence, CancellationToken cancellationToken)
    {
        if (sequence == 0 || !await _semaphore.WaitAsync(TimeSpan.Zero, cancellationToken).ConfigureAwait(false))
        {
            return;
        }

        try
        {
            foreach (var (key, _) in _published.Where(entry => entry.Value.Sequence <= sequence && table.Find(entry.Key) is null).ToArray())
            {
                await node.AnnounceAsync(GetMetadataKey(key), null, cancellationToken).ConfigureAwait(false);
                _published.Remove(key);
            }
        }
        catch (GossipException)
        {
            // The node is stopping, and its metadata ends with it.
        }
        finally
        {
            _semaphore.Release();
        }
    }

    private static string GetMetadataKey(string key) => TableMetadataKeys.HeartbeatPrefix + HeartbeatName.FromKey(key);

    private sealed record Published(DateTimeOffset Time, long Sequence, bool IsConfirmed);
}
