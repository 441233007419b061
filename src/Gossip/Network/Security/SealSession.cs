using Gossip.Primitives;

namespace Gossip.Security;

/// <summary>
/// Identifies a session by the key's fingerprint, the sender, and the random boot number that the sender chose when it started. If a key is removed and added
/// again, its sessions keep their replay windows.
/// </summary>
internal readonly record struct SealSessionId(Bits128 KeyFingerprint, NodeInstance Sender, uint BootNumber);

/// <summary>
/// The receiver's state for one authenticated sender: the derived cipher and the replay window. Each key has a separate window. That is safe, because a
/// packet decrypts with only one key, so a replay always reaches the same window.
/// </summary>
internal sealed class SealSession(SealSessionId id, SealCipher cipher, int windowSize) : IDisposable
{
    private readonly Lock _gate = new(); // a cipher is not thread-safe
    private SequenceWindow? _window;
    private ulong? _seenUpTo; // the highest counter of a freed window
    private SealCipher? _cipher = cipher;
    private bool _disposed;

    public SealSessionId Id => id;

    public bool HasWindow => Volatile.Read(ref _window) is not null;

    public bool HasCipher
    {
        get
        {
            lock (_gate)
            {
                return _cipher is not null;
            }
        }
    }

    /// <summary>Decrypts a packet, and only then marks it as seen. A packet that fails authentication must not move the replay window.</summary>
    public DecryptResult Open(SealScope scope, SealPath path, RingKey key, ReadOnlySpan<byte> packet, Span<byte> destination)
    {
        lock (_gate)
        {
            if (_disposed)
            {
                return DecryptResult.Evicted;
            }

            _cipher ??= scope.Derive(key, path, id.Sender, id.BootNumber);
            return _cipher.TryOpen(scope, packet, destination) ? MarkLocked(packet) : DecryptResult.BadTag;
        }
    }

    /// <summary>Marks a packet as seen. The caller has already authenticated and decrypted it.</summary>
    public DecryptResult Mark(ReadOnlySpan<byte> packet)
    {
        lock (_gate)
        {
            return MarkLocked(packet);
        }
    }

    /// <summary>
    /// Disposes the cipher after its key was removed. The replay window is kept, so that old packets cannot be replayed if the key is added again.
    /// </summary>
    public void DropCipher()
    {
        lock (_gate)
        {
            _cipher?.Dispose();
            _cipher = null;
        }
    }

    /// <summary>Frees the cipher and the replay window of a sender that has left. All counters up to its highest one count as seen from then on.</summary>
    public void Shrink()
    {
        lock (_gate)
        {
            DropCipher();
            if (_window is not null)
            {
                _seenUpTo = _window.Highest;
                _window = null;
            }
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _disposed = true;
            DropCipher();
        }
    }

    private DecryptResult MarkLocked(ReadOnlySpan<byte> packet)
    {
        var counter = SealFormat.Counter(packet);
        if (counter <= _seenUpTo)
        {
            return DecryptResult.Replay;
        }

        _window ??= new SequenceWindow(windowSize);
        return _window.TryMark(counter) ? DecryptResult.Opened : DecryptResult.Replay;
    }
}
