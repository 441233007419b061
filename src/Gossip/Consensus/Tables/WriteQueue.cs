using Gossip.Primitives;

namespace Gossip.Tables;

/// <summary>
/// Queues a node's writes by the table version that they expect, and lets one write per queue proceed at a time. A version is identified by its stamp, the
/// table's commit counter. Thread-safe.
/// </summary>
/// <remarks>
/// <para>
/// Versions only rise, so a write that expects an outdated version fails without a request to other nodes. Of several writes that expect the same version, at
/// most one can succeed.
/// </para>
/// <para>
/// When a write succeeds, the writes queued behind it fail, in arrival order, before the successful write returns. Their callers can then retry before the
/// winner writes again, which gives every caller a turn.
/// </para>
/// </remarks>
internal sealed class WriteQueue
{
    private readonly Lock _gate = new();
    private readonly Dictionary<long, VersionQueue> _queues = [];
    private Guid _tableId;
    private long _latestStamp;

    /// <summary>Records a committed version.</summary>
    /// <param name="tableId">The identifier of the table. A table that replaces a lost one may start with a lower stamp.</param>
    /// <param name="stamp">The stamp of the version.</param>
    public void RecordVersion(Guid tableId, long stamp)
    {
        lock (_gate)
        {
            _latestStamp = tableId == _tableId ? Math.Max(_latestStamp, stamp) : stamp;
            _tableId = tableId;
        }
    }

    /// <summary>Waits until a write is at the head of its queue.</summary>
    /// <param name="stamp">The stamp of the version that the write expects.</param>
    /// <param name="timeout">The longest wait.</param>
    /// <param name="time">The clock.</param>
    /// <param name="cancellationToken">Cancels the wait, which withdraws the write from the queue.</param>
    /// <returns>
    /// True if the write is at the head of its queue; the caller must then call <see cref="Leave"/>. False if the expected version is outdated.
    /// </returns>
    /// <exception cref="TimeoutException">The wait timed out, and the write was withdrawn from the queue.</exception>
    public async ValueTask<bool> EnterAsync(long stamp, TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        Entry entry;
        lock (_gate)
        {
            if (stamp < _latestStamp)
            {
                return false;
            }

            if (!_queues.TryGetValue(stamp, out var queue))
            {
                _queues.Add(stamp, new VersionQueue(_tableId));
                return true;
            }

            entry = new Entry();
            queue.Enqueue(entry);
        }

        try
        {
            return await entry.Task.WaitAsync(timeout, time, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException && !entry.TryWithdraw())
        {
            return await entry.Task.ConfigureAwait(false); // too late to withdraw: the wait has just ended, and this write may be the head
        }
    }

    /// <summary>Removes the write at the head of a queue. The next write proceeds, or all waiting writes fail if their version is outdated.</summary>
    /// <param name="stamp">The stamp of the version that the write expected.</param>
    /// <param name="currentStamp">The table's stamp according to the write's result, or a lower number if there was no result.</param>
    /// <returns>Whether this call failed any waiting writes. If so, yield before returning, so that the callers of those writes can retry first.</returns>
    public bool Leave(long stamp, long currentStamp)
    {
        VersionQueue queue;
        lock (_gate)
        {
            queue = _queues[stamp];
            if (queue.TableId == _tableId) // stamps of a table that was replaced meanwhile say nothing about the current table
            {
                _latestStamp = Math.Max(_latestStamp, currentStamp);
            }

            if (stamp >= _latestStamp)
            {
                while (queue.TryDequeue(out var next))
                {
                    if (next.TryComplete(isAtHead: true))
                    {
                        return false;
                    }
                }
            }

            _queues.Remove(stamp);
        }

        foreach (var entry in queue)
        {
            entry.TryComplete(isAtHead: false);
        }

        return queue.Count > 0;
    }

    /// <summary>The writes that wait behind another write that expects the same version.</summary>
    private sealed class VersionQueue(Guid tableId) : Queue<Entry>
    {
        public Guid TableId => tableId;
    }

    /// <summary>
    /// One waiting write. It is completed through the thread pool's global queue, which is first in, first out. A thread's local queue would complete the
    /// writes in reverse order.
    /// </summary>
    private sealed class Entry : TaskCompletionSource<bool>, IThreadPoolWorkItem
    {
        private readonly Strand? _strand = Strand.OfCall;
        private int _isClaimed;
        private bool _isAtHead;

        /// <summary>Ends the write's wait. Returns false if the write was already withdrawn.</summary>
        public bool TryComplete(bool isAtHead)
        {
            if (Interlocked.Exchange(ref _isClaimed, 1) != 0)
            {
                return false;
            }

            _isAtHead = isAtHead;
            Strand.ContinueCall(_strand, this);
            return true;
        }

        /// <summary>Withdraws the write. Returns false if its wait has already ended.</summary>
        public bool TryWithdraw() => Interlocked.Exchange(ref _isClaimed, 1) == 0;

        void IThreadPoolWorkItem.Execute() => TrySetResult(_isAtHead);
    }
}
