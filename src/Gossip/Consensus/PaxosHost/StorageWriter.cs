using System.Collections.Concurrent;
using Gossip.Paxos;
using Gossip.Primitives;

namespace Gossip.PaxosHost;

/// <summary>
/// Writes the records of an acceptor (a voter) to its storage. Each reply is held back until its record and all earlier records are durable. All waiting
/// records are flushed together (group commit). A disk that hangs delays only this acceptor's replies.
/// </summary>
/// <param name="storage">The storage for the records.</param>
/// <param name="onConditionChanged">
/// Called when the storage becomes unwritable, and again when it recovers. The acceptor sends no replies while the storage is unwritable.
/// </param>
/// <param name="time">The clock.</param>
internal sealed class StorageWriter(IAcceptorStorage storage, Action<DiskCondition> onConditionChanged, TimeProvider time) : IAsyncDisposable
{
    /// <summary>The largest number of replies that can wait for the disk. Further requests are ignored, as if the network had lost them.</summary>
    private const int MaxWaiting = 4096;

    /// <summary>The same limit for the size of the waiting batches, in bytes.</summary>
    private const long MaxWaitingBytes = 64 * 1024 * 1024;

    /// <summary>How long shutdown waits for a last checkpoint, and then for a write in progress. A disk that hangs must not block the shutdown.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long writes may keep failing before the node stops voting. Short failures are tolerated because, on Windows, a virus scanner can briefly prevent the
    /// replacement of a file. A failed flush is reported at once, because it is a sign of a failing disk. So is a failed checkpoint in the background.
    /// </summary>
    private static readonly TimeSpan FailureTimeout = TimeSpan.FromSeconds(1);

    /// <summary>The first delay before a failed write is retried. It doubles each time.</summary>
    private static readonly TimeSpan RetryMin = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan RetryMax = TimeSpan.FromSeconds(5);

    private readonly ConcurrentQueue<Write> _queue = new();
    private readonly Scheduler _scheduler = Scheduler.For(time);
    private readonly CancellationTokenSource _closing = new();
    private Task _run = Task.CompletedTask;
    private int _waiting;
    private long _waitingBytes;
    private volatile bool _areRepliesStopped;

    /// <summary>Saves the copies that a write would drop. Null for storage in memory.</summary>
    public SupersededCopies? Superseded { get; init; }

    /// <summary>Measures the writes that replies wait for.</summary>
    public SlowFlushTracker? Flushes { get; init; }

    public Task Closing { get; private set; } = Task.CompletedTask;

    /// <summary>Whether so many replies wait for the disk that the acceptor should get no further requests.</summary>
    public bool IsFull => Volatile.Read(ref _waiting) >= MaxWaiting || Volatile.Read(ref _waitingBytes) >= MaxWaitingBytes;

    private bool MayReplyAtOnce => Volatile.Read(ref _waiting) == 0 && !_areRepliesStopped;

    /// <summary>
    /// Writes a record, if there is one. Calls <paramref name="onDurable"/> once that record and all earlier ones are durable. Must not be called concurrently.
    /// </summary>
    public void Append(AcceptorRecord? record, CheckpointRecord? checkpoint, Action onDurable)
    {
        if (!storage.IsDurable || (record is null && MayReplyAtOnce))
        {
            onDurable(); // there is no write to wait for
            return;
        }

        Enqueue(new Write(record, checkpoint, onDurable));
    }

    /// <summary>
    /// Stops all replies, and marks the storage as outdated. Call it when another copy of the storage has been in use, whose votes this copy lacks.
    /// </summary>
    public void MarkOutdated()
    {
        _areRepliesStopped = true;
        Enqueue(new Write(null, null, () => { }, WriteKind.OutdatedMark));
    }

    /// <summary>Handles a write that failed in the background like any failed write. Must not be called concurrently with <see cref="Append"/>.</summary>
    public void Repair() => Enqueue(new Write(null, null, () => { }, WriteKind.Repair));

    public async ValueTask DisposeAsync()
    {
        if (storage.HasLongLog && !_areRepliesStopped)
        {
            Enqueue(new Write(null, null, () => { }, WriteKind.Compact));
            await _run.WaitAsync(CloseTimeout, _scheduler.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await _closing.CancelAsync().ConfigureAwait(false);
        Closing = CloseAsync();
        await Closing.WaitAsync(CloseTimeout, _scheduler.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task CloseAsync()
    {
        await _run.ConfigureAwait(false);
        await storage.DisposeAsync().ConfigureAwait(false);
        _closing.Dispose();
    }

    private void Enqueue(Write write)
    {
        Interlocked.Add(ref _waitingBytes, SizeOf(write));
        _queue.Enqueue(write);
        if (Interlocked.Increment(ref _waiting) == 1)
        {
            _run = _scheduler.Start(RunAsync);
        }
    }

    /// <summary>Writes until no write is waiting.</summary>
    private async Task RunAsync()
    {
        List<Write> batch = [];
        do
        {
            batch.Clear();
            while (_queue.TryDequeue(out var write))
            {
                batch.Add(write);
            }

            try
            {
                await WriteBatchAsync(batch).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                // After an exception, the contents of the disk are unknown, so this acceptor must not reply again.
                _areRepliesStopped = true;
                if (!_closing.IsCancellationRequested)
                {
                    onConditionChanged(new DiskCondition(e, IsPermanent: true));
                }
            }

            Interlocked.Add(ref _waitingBytes, -batch.Sum(SizeOf));
        }
        while (Interlocked.Add(ref _waiting, -batch.Count) > 0);
    }

    private static long SizeOf(Write write) => (write.Record as AcceptRecord)?.Delta.BatchBytes ?? 0;

    private async ValueTask WriteBatchAsync(List<Write> batch)
    {
        List<AcceptorRecord> records = [.. batch.Where(write => write.Record is not null).Select(write => write.Record!)];
        if (records.Count > 0 && !_areRepliesStopped)
        {
            var checkpoint = batch.FindLast(write => write.Record is not null).Checkpoint!;
            await RetryAsync(async () =>
            {
                await (Superseded?.SaveBeforeAsync(checkpoint) ?? Task.CompletedTask).ConfigureAwait(false);
                await AppendAsync(records, checkpoint).ConfigureAwait(false);
            }).ConfigureAwait(false);
        }

        foreach (var write in batch)
        {
            if (_areRepliesStopped && write.Kind != WriteKind.OutdatedMark)
            {
                continue;
            }

            switch (write.Kind)
            {
                case WriteKind.Reply:
                    write.OnDurable();
                    break;
                case WriteKind.Repair:
                    await RetryAsync(storage.RepairAsync).ConfigureAwait(false);
                    break;
                case WriteKind.Compact:
                    storage.Compact(_closing.Token);
                    break;
                case WriteKind.OutdatedMark:
                    await RetryAsync(WriteOutdatedMarkAsync).ConfigureAwait(false);
                    break;
            }
        }
    }

    private ValueTask WriteOutdatedMarkAsync()
    {
        storage.MarkOutdated();
        return ValueTask.CompletedTask;
    }

    private async ValueTask AppendAsync(List<AcceptorRecord> records, CheckpointRecord checkpoint)
    {
        Flushes?.OnBegun();
        try
        {
            await storage.AppendAsync(records, () => checkpoint, CancellationToken.None).ConfigureAwait(false);
        }
        finally
        {
            Flushes?.OnEnded();
        }
    }

    /// <summary>Retries a write while the storage is unwritable. A retry can succeed once disk space is freed, or another process closes the file.</summary>
    private async ValueTask RetryAsync(Func<ValueTask> write)
    {
        var isReported = false;
        var stopwatch = ValueStopwatch.StartNew(_scheduler.Time);
        var delay = RetryMin;
        while (true)
        {
            try
            {
                await write().ConfigureAwait(false);
                break;
            }
            catch (TableStoreException e) when (e.Failure == TableStoreFailure.Unwritable && !_closing.IsCancellationRequested)
            {
                var isDiskFailing = e.InnerException is DiskFlushException or CheckpointException;
                if (!isReported && (isDiskFailing || stopwatch.Elapsed >= FailureTimeout))
                {
                    isReported = true;
                    onConditionChanged(new DiskCondition(e, IsPermanent: false));
                }
            }

            await _scheduler.DelayAsync(delay, _closing.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            delay = TimeSpan.FromTicks(Math.Min(delay.Ticks * 2, RetryMax.Ticks));
        }

        if (isReported && !_areRepliesStopped)
        {
            onConditionChanged(default);
        }
    }

    /// <param name="Record">The record to write first, or null.</param>
    /// <param name="Checkpoint">The acceptor's complete state, including that record.</param>
    /// <param name="OnDurable">The action to run once the write is durable.</param>
    /// <param name="Kind">What to do once the record is durable.</param>
    private readonly record struct Write(AcceptorRecord? Record, CheckpointRecord? Checkpoint, Action OnDurable, WriteKind Kind = WriteKind.Reply);

    private enum WriteKind
    {
        Reply,

        /// <summary>Marks the storage as outdated. The mark is written even after replies have stopped.</summary>
        OutdatedMark,
        Repair,
        Compact,
    }
}

/// <summary>Whether the storage can be written.</summary>
/// <param name="Error">The reason why it cannot be written, or null.</param>
/// <param name="IsPermanent">Whether the failure is permanent, so the write is not retried.</param>
internal readonly record struct DiskCondition(Exception? Error, bool IsPermanent);
