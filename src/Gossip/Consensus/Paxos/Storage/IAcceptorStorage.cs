namespace Gossip.Paxos;

/// <summary>Keeps a replica: the promises and the accepted value of an acceptor (a voter). Not thread-safe.</summary>
internal interface IAcceptorStorage : IAsyncDisposable
{
    /// <summary>The identity of the replica, chosen at random when it was created. A node with a different replica counts as a different acceptor.</summary>
    Guid Id { get; }

    /// <summary>Whether the replica outlives the process.</summary>
    bool IsDurable { get; }

    /// <summary>The acceptor that the stored records led to, for the engine to continue with. Null if the replica was just created.</summary>
    Acceptor? Recovered { get; }

    /// <summary>Called on any thread when a write in the background has failed. The owner must then call <see cref="RepairAsync"/>.</summary>
    Action? BackgroundFailed { get; set; }

    /// <summary>Whether <see cref="Compact"/> would make the next start much faster. Any thread may ask.</summary>
    bool HasLongLog { get; }

    /// <summary>Writes records. They are durable when the call returns.</summary>
    /// <param name="records">The new records in order.</param>
    /// <param name="checkpoint">Gets the whole state as one record, which can replace all earlier ones.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the write.</param>
    /// <exception cref="TableStoreException">
    /// The records may or may not be durable, and the acceptor must not answer. After <see cref="TableStoreFailure.Unwritable"/>, the call can be retried
    /// with a checkpoint that contains the records. After any other failure, the replica cannot be used any more.
    /// </exception>
    ValueTask AppendAsync(IReadOnlyList<AcceptorRecord> records, Func<CheckpointRecord> checkpoint, CancellationToken cancellationToken);

    /// <summary>Calls <see cref="AppendAsync"/> without records. After a failure in the background, the first call throws, and the next repairs.</summary>
    ValueTask RepairAsync();

    /// <summary>Replaces the log with a checkpoint before the replica is closed. If it is cancelled, the log stays.</summary>
    /// <exception cref="TableStoreException">The checkpoint failed. No record is lost.</exception>
    void Compact(CancellationToken cancellationToken);

    /// <summary>Marks the replica so that only an operator can open it again. Call it when another copy of the replica has been in use.</summary>
    /// <exception cref="TableStoreException">The mark could not be written.</exception>
    void MarkOutdated();
}
