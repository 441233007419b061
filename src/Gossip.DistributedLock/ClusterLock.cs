using System.Security.Cryptography;
using System.Text;
using Medallion.Threading;

namespace Gossip.DistributedLock;

/// <summary>A lock, a semaphore, or one side of a reader-writer lock, depending on its options. The synchronous methods block the calling thread.</summary>
internal sealed class ClusterLock(GossipLocks locks, string name, LockOptions options) : IDistributedLock, IDistributedSemaphore
{
    /// <summary>The number of characters that a hashed name keeps, so that operators can recognise it.</summary>
    private const int ReadableLength = 64;

    public string Name { get; } = ToLockName(name);

    public int MaxCount => options.Permits;

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        TryAcquireCoreAsync(Validate(timeout), cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle> AcquireAsync(TimeSpan? timeout, CancellationToken cancellationToken) =>
        AcquireCoreAsync(Validate(timeout), cancellationToken);

    public IDistributedSynchronizationHandle? TryAcquire(TimeSpan timeout, CancellationToken cancellationToken) =>
        locks.TryAcquire(Name, timeout, options, cancellationToken) is { } held ? new LockHandle(held) : null;

    public IDistributedSynchronizationHandle Acquire(TimeSpan? timeout, CancellationToken cancellationToken) =>
        TryAcquire(Validate(timeout), cancellationToken) ?? throw CreateTimeoutException(timeout);

    /// <summary>DistributedLock's providers take any text. A name that <see cref="GossipLocks"/> refuses becomes its beginning and a hash.</summary>
    private static string ToLockName(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (Encoding.UTF8.GetByteCount(name) is > 0 and <= GossipLocks.MaxNameSize && !name.EnumerateRunes().Contains(Rune.ReplacementChar))
        {
            return name;
        }

        // The characters are hashed as they are. An encoding would map different invalid names to the same bytes.
        var hash = SHA256.HashData([.. name.SelectMany(static character => new[] { (byte)character, (byte)(character >> 8) })]);
        return $"{string.Concat(name.EnumerateRunes().Where(static rune => rune != Rune.ReplacementChar).Take(ReadableLength))}#{Convert.ToHexString(hash)}";
    }

    /// <summary>Checks a timeout before the call goes asynchronous, as DistributedLock's own locks do.</summary>
    private static TimeSpan Validate(TimeSpan? timeout) => timeout < TimeSpan.Zero && timeout != Timeout.InfiniteTimeSpan
        ? throw new ArgumentOutOfRangeException(nameof(timeout), timeout, "The timeout must be zero, positive or Timeout.InfiniteTimeSpan.")
        : timeout ?? Timeout.InfiniteTimeSpan;

    private async ValueTask<IDistributedSynchronizationHandle?> TryAcquireCoreAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        await locks.TryAcquireAsync(Name, timeout, options, cancellationToken).ConfigureAwait(false) is { } held ? new LockHandle(held) : null;

    private async ValueTask<IDistributedSynchronizationHandle> AcquireCoreAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        await TryAcquireCoreAsync(timeout, cancellationToken).ConfigureAwait(false) ?? throw CreateTimeoutException(timeout);

    private TimeoutException CreateTimeoutException(TimeSpan? timeout) =>
        new($"The lock '{Name}' did not become free within the timeout of {timeout}. Try again later, or pass a longer timeout.");
}
