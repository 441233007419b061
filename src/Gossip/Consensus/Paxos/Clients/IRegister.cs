namespace Gossip.Paxos;

/// <summary>One node's access to a register: a linearizable value that the cluster's voters agree on. Thread-safe.</summary>
internal interface IRegister
{
    /// <summary>
    /// The latest committed value that this node knows, or null if it knows none yet. It may be outdated; only <see cref="ReadAsync"/> returns the current
    /// value.
    /// </summary>
    RegisterValue? Known { get; }

    /// <summary>Requests a change. It is applied at most once, even if it is sent several times.</summary>
    /// <param name="body">The encoded change, which is passed to <see cref="IRegisterState.Apply"/>.</param>
    /// <param name="timeout">The longest time to wait for the change to be decided.</param>
    /// <param name="cancellationToken">Cancels the wait. The change may still be applied.</param>
    /// <returns>The result of the change.</returns>
    /// <exception cref="TableUnavailableException">
    /// The timeout expired or the node stopped before the change was decided. The message gives the cause, and says whether the change may still be applied.
    /// </exception>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    ValueTask<ReadOnlyMemory<byte>> ChangeAsync(ReadOnlyMemory<byte> body, TimeSpan timeout, CancellationToken cancellationToken);

    /// <summary>Reads the current value. The result includes every change that was decided before this call.</summary>
    /// <param name="timeout">The longest time to wait for the value.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="TableUnavailableException">No majority answered in time.</exception>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    ValueTask<RegisterValue> ReadAsync(TimeSpan timeout, CancellationToken cancellationToken);

    /// <summary>
    /// Waits for a turn in the queue that all nodes share. Callers that read and then write take turns, so that their writes do not keep conflicting. Turns are
    /// advisory: a caller can write without one.
    /// </summary>
    /// <param name="timeout">The longest time to wait. After that, the caller continues without a turn.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>A handle that ends the turn when it is disposed.</returns>
    ValueTask<IAsyncDisposable> TakeTurnAsync(TimeSpan timeout, CancellationToken cancellationToken);
}
