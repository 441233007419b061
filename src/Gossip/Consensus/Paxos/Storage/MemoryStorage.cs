namespace Gossip.Paxos;

/// <summary>
/// Storage that does not survive the process. A restarted node has a new replica, so it counts as a new acceptor. It cannot vote until it is added to
/// the voters again.
/// </summary>
internal sealed class MemoryStorage(Guid id) : IAcceptorStorage
{
    public Guid Id { get; } = id;

    public bool IsDurable => false;

    public Acceptor? Recovered => null;

    public Action? BackgroundFailed { get; set; }

    public bool HasLongLog => false;

    public ValueTask AppendAsync(IReadOnlyList<AcceptorRecord> records, Func<CheckpointRecord> checkpoint, CancellationToken cancellationToken) =>
        ValueTask.CompletedTask;

    public ValueTask RepairAsync() => ValueTask.CompletedTask;

    public void Compact(CancellationToken cancellationToken)
    {
        // There is no log.
    }

    public void MarkOutdated()
    {
        // A replica in memory cannot be copied, and is never opened again.
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
