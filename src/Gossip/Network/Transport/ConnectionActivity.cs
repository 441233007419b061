using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>When a connection has last read and written, for its timeouts and its load. The reader and the writer report, and any thread may ask.</summary>
internal sealed class ConnectionActivity(TimeProvider time)
{
    /// <summary>The size in bytes from which a write can delay a probe.</summary>
    private const int LargeWriteBytes = 32 * 1024;

    /// <summary>The time that <see cref="LargeWriteBytes"/> take at 10 Mbit/s.</summary>
    private static readonly TimeSpan SlowWrite = TimeSpan.FromMilliseconds(26);

    /// <summary>How long a connection counts as loaded. Written bytes can still wait in the buffers of the operating system and of proxies.</summary>
    private static readonly TimeSpan LoadDuration = TimeSpan.FromMinutes(1);

    /// <summary>The longest gap in a frame that still counts as arriving. It allows for two retransmissions by TCP, after 200 and 400 ms.</summary>
    private static readonly TimeSpan MaxReceiveGap = TimeSpan.FromMilliseconds(750);

    private AtomicInstant _openedAt = new(Instant.Never);
    private AtomicInstant _lastActivityAt = new(Instant.Never);
    private AtomicInstant _partReceivedAt = new(Instant.Never); // Never between frames
    private AtomicInstant _writingSince = new(Instant.Never);
    private AtomicInstant _shutDownAt = new(Instant.Never);
    private AtomicInstant _largeWriteAt = new(Instant.Never);

    public bool IsFrameArriving => _partReceivedAt.Value != Instant.Never && !HasExpired(_partReceivedAt.Value, MaxReceiveGap);

    public bool IsLoaded => HasExpired(_writingSince.Value, SlowWrite) || IsRecentLoad(_largeWriteAt.Value) || IsRecentLoad(_partReceivedAt.Value);

    public void OnOpened(Instant now)
    {
        _openedAt.Value = now;
        _lastActivityAt.Value = now;
    }

    public void OnReceived(bool isWithinFrame) => _partReceivedAt.Value = isWithinFrame ? time.GetInstant() : Instant.Never;

    public void OnFrameHandled() => _lastActivityAt.Value = time.GetInstant();

    public void OnWriting() => _writingSince.Value = time.GetInstant();

    public void OnWritten(int bytes)
    {
        var now = time.GetInstant();
        if (bytes >= LargeWriteBytes)
        {
            _largeWriteAt.Value = now;
        }

        _lastActivityAt.Value = now;
        _writingSince.Value = Instant.Never;
    }

    public void OnWriterEnded()
    {
        _writingSince.Value = Instant.Never;
        _shutDownAt.Value = time.GetInstant();
    }

    public bool IsOpenFor(TimeSpan timeout) => HasExpired(_openedAt.Value, timeout);

    public bool IsWritingFor(TimeSpan timeout) => HasExpired(_writingSince.Value, timeout);

    public bool IsShutDownFor(TimeSpan timeout) => HasExpired(_shutDownAt.Value, timeout);

    public bool IsIdleFor(TimeSpan timeout) => _writingSince.Value == Instant.Never && HasExpired(_lastActivityAt.Value, timeout);

    public bool LacksProgressFor(TimeSpan timeout) =>
        HasExpired(_partReceivedAt.Value == Instant.Never ? _lastActivityAt.Value : _partReceivedAt.Value, timeout);

    private bool IsRecentLoad(Instant at) => at != Instant.Never && !HasExpired(at, LoadDuration);

    private bool HasExpired(Instant since, TimeSpan timeout) => since != Instant.Never && time.Since(since) > timeout;
}
