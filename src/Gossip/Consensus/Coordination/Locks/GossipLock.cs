using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;

namespace Gossip;

/// <summary>A lock that this node holds until it is disposed. The node renews it automatically. Thread-safe.</summary>
/// <remarks>The class is abstract so that a test can replace it with a mock.</remarks>
/// <example>
/// <code>
/// await using var billing = await node.Locks.AcquireAsync("billing");
/// await SendBillsAsync(billing.Lost);
/// </code>
/// </example>
[SuppressMessage("Usage", "CA1816", Justification = "A lock has no finalizer.")]
public abstract class GossipLock : IAsyncDisposable, IDisposable
{
    /// <summary>Gets the name of the lock.</summary>
    public abstract string Name { get; }

    /// <summary>
    /// Gets the fencing token. It is higher than the token of every earlier holder, even after a restart of all nodes, unless a clock was set back. Send the
    /// token with each write to another system. That system should refuse a write if it has already seen a higher token.
    /// </summary>
    public abstract long Token { get; }

    /// <summary>
    /// Gets a cancellation token that is cancelled when the lock is released or lost. The lock is lost if no majority of the voters (the nodes that keep the
    /// locks) confirms a renewal in time. The token is then cancelled before another node can acquire the lock, unless this process is paused (see
    /// <see cref="IsHeld"/>). The token is also cancelled when the node stops or leaves, which then waits until the lock is disposed. Pass the token to all
    /// work that needs the lock. A leader's work should use its own token instead, which a stop cancels sooner.
    /// </summary>
    [JsonIgnore]
    public abstract CancellationToken Lost { get; }

    /// <summary>Gets whether this node holds the lock at this moment. The value is correct even after the process or the machine was suspended.</summary>
    public abstract bool IsHeld { get; }

    /// <summary>Asks a majority of the voters whether the lock is still held. Call it before a step that must not happen twice.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>A task that completes when a majority has confirmed that the lock was held during the call.</returns>
    /// <exception cref="LockLostException">The lock is lost or released.</exception>
    /// <exception cref="CoordinationUnavailableException">No majority answered in time. The lock is still held.</exception>
    public abstract Task ConfirmAsync(CancellationToken cancellationToken = default);

    /// <summary>Releases the lock. Finish the work that needs the lock before you call this method. A second call does nothing.</summary>
    /// <param name="next">The node that gets the lock next, if it is waiting for the lock. Default: the node that has waited longest.</param>
    /// <returns>A task that completes at once. The release is retried in the background until a majority of the voters has accepted it.</returns>
    public abstract Task ReleaseAsync(NodeId next = default);

    /// <summary>Releases the lock. See <see cref="ReleaseAsync"/>.</summary>
    /// <returns>A task that completes at once.</returns>
    public ValueTask DisposeAsync() => new(ReleaseAsync());

    /// <summary>Releases the lock. See <see cref="ReleaseAsync"/>.</summary>
    public void Dispose() => _ = ReleaseAsync();
}
