using System.Diagnostics.CodeAnalysis;
using Medallion.Threading;

namespace Gossip.DistributedLock;

/// <summary>A held lock, with the behaviour that DistributedLock documents for its handles.</summary>
[SuppressMessage("Design", "MA0055", Justification = "Only a finalizer notices an abandoned handle.")]
[SuppressMessage("Usage", "CA1816", Justification = "DisposeAsync calls Dispose.")]
internal sealed class LockHandle(GossipLock held) : IDistributedSynchronizationHandle
{
    private readonly Lock _gate = new();
    private CancellationTokenSource? _lost;
    private CancellationTokenRegistration _forwarding;
    private bool _isDisposed;

    /// <summary>Releases an abandoned lock. Work that still has <see cref="HandleLostToken"/> sees that as a loss.</summary>
    ~LockHandle() => ThreadPool.QueueUserWorkItem(static held => held.Dispose(), held, preferLocal: false); // a release does too much for a finalizer

    /// <summary>Unlike <see cref="GossipLock.Lost"/>, this token is not cancelled by <see cref="Dispose"/>.</summary>
    public CancellationToken HandleLostToken
    {
        get
        {
            lock (_gate)
            {
                ObjectDisposedException.ThrowIf(_isDisposed, typeof(IDistributedSynchronizationHandle));
                if (_lost is null)
                {
                    // The callback does not refer to the handle, so that an abandoned handle can be collected.
                    _lost = new CancellationTokenSource();
                    _forwarding = held.Lost.UnsafeRegister(static lost => ((CancellationTokenSource)lost!).Cancel(), _lost);
                }

                return _lost.Token;
            }
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            if (held.IsHeld) // otherwise the lock was lost first, and the token must still say so
            {
                _forwarding.Unregister();
            }
        }

        held.Dispose();
        GC.SuppressFinalize(this);
    }

    public ValueTask DisposeAsync()
    {
        Dispose();
        return default;
    }
}
