namespace Gossip;

/// <summary>
/// Limits the number of streams on a node and the memory they use. In total, streams buffer at most <see cref="MaxStreams"/> times the sum of
/// <see cref="Window"/> and <see cref="SendBuffer"/>, and 32 MiB for windows that have grown.
/// </summary>
public sealed class StreamingOptions
{
    internal const int MinWindow = 1024;
    internal const int MaxWindow = 64 << 20;

    private const int DefaultMaxStreams = 1024;
    private const int DefaultMaxStreamsPerPeer = 256;
    private const int DefaultWindow = 256 << 10;
    private const int DefaultSendBuffer = 64 << 10;
    private const int DefaultLargestWindow = 4 << 20;

    private int? _window;

    /// <summary>
    /// Gets or sets the number of streams that can be open at the same time, incoming and outgoing together: at least 1. Opening a stream beyond this
    /// limit fails with a <see cref="RequestRefusedException"/> on the opening side. Default: 1024.
    /// </summary>
    public int MaxStreams { get; set; } = DefaultMaxStreams;

    /// <summary>Gets or sets the number of streams that can be open with one node at the same time: at least 1. Default: 256.</summary>
    public int MaxStreamsPerPeer { get; set; } = DefaultMaxStreamsPerPeer;

    /// <summary>
    /// Gets or sets the receive window, which is the maximum number of received but unread bytes per stream: 1024 bytes to 64 MiB. A stream transfers
    /// at most one window per round trip. Default: 256 KiB. Unless it is set, a stream's window grows up to 4 MiB while its reader waits for it.
    /// </summary>
    public int Window { get => _window ?? DefaultWindow; set => _window = value; }

    /// <summary>
    /// Gets or sets the number of written but unsent bytes that a stream buffers: 1024 bytes to 64 MiB. When the buffer is full, a flush waits.
    /// Default: 64 KiB.
    /// </summary>
    public int SendBuffer { get; set; } = DefaultSendBuffer;

    internal int LargestWindow => _window ?? DefaultLargestWindow;

    internal StreamingOptions Checked()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxStreams, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxStreamsPerPeer, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(Window, MinWindow);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Window, MaxWindow);
        ArgumentOutOfRangeException.ThrowIfLessThan(SendBuffer, MinWindow);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(SendBuffer, MaxWindow);
        return this;
    }
}
