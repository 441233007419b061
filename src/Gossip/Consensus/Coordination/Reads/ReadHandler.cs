using Gossip.Paxos;
using Gossip.Primitives;

namespace Gossip.Coordination;

/// <summary>Answers the reads of other nodes, and keeps the states whose further pages they may ask for. Pure (no I/O or clocks).</summary>
/// <remarks>States share what has not changed. So a snapshot costs only the entries that were replaced since, which <see cref="MaxTurnover"/> bounds.</remarks>
internal sealed class ReadHandler : IReadQueryHandler
{
    /// <summary>The greatest number of snapshots. Each silo of a large cluster may list the reminders at the same time.</summary>
    public const int MaxSnapshots = 256;

    /// <summary>How many bytes may be replaced in the store before a snapshot is dropped.</summary>
    public const long MaxTurnover = 64 * 1024 * 1024;

    /// <summary>How long a snapshot is kept after each of its pages.</summary>
    public static readonly TimeSpan Retention = TimeSpan.FromMinutes(1);

    private readonly Dictionary<ulong, (CoordinationState State, Guid Register, Instant UsedAt)> _snapshots = [];

    /// <inheritdoc cref="LockStoreMaintenance.StartedAt"/>
    public long StartedAt { get; init; }

    public int SnapshotCount => _snapshots.Count;

    public byte[] Answer(Instant now, RegisterValue value, ReadOnlySpan<byte> question) => StoreQuery.TryRead(question, out var read)
        ? Answer(now, read with { Snapshot = value.Position.Digest.Low }, (CoordinationState)value.State, value.HistoryId.Incarnation)
        : [];

    /// <summary>Answers the question for a further page. The answer is empty if the snapshot was dropped.</summary>
    public byte[] AnswerPage(Instant now, StoreQuery question) =>
        _snapshots.TryGetValue(question.Snapshot, out var snapshot) ? Answer(now, question, snapshot.State, snapshot.Register) : [];

    /// <summary>Drops the snapshots that are unused, or too far from the node's current state.</summary>
    public void Expire(Instant now, CoordinationState? current)
    {
        foreach (var (number, (state, _, usedAt)) in _snapshots)
        {
            var isUnused = now - usedAt >= Retention;
            var retainsTooMuch = current is not null && Math.Abs(current.Store.Log.Turnover - state.Store.Log.Turnover) > MaxTurnover;
            if (isUnused || retainsTooMuch)
            {
                _snapshots.Remove(number);
            }
        }
    }

    private byte[] Answer(Instant now, StoreQuery question, CoordinationState state, Guid register)
    {
        var answer = question.Answer(state, register);
        if (answer.Next is not null)
        {
            _snapshots[question.Snapshot] = (state, register, now);
            if (_snapshots.Count > MaxSnapshots)
            {
                _snapshots.Remove(_snapshots.MinBy(static snapshot => snapshot.Value.UsedAt).Key);
            }
        }

        return (state.IsClockOlderThan(StartedAt) ? answer with { NeedsRound = true } : answer).Encode();
    }
}
