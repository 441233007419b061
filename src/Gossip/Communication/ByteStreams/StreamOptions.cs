namespace Gossip;

/// <summary>Options for opening a stream.</summary>
public sealed record StreamOptions
{
    internal static StreamOptions Default { get; } = new();

    /// <summary>
    /// Gets the headers that are passed to the handler on the other node: at most 32, with at most 4096 bytes of UTF-8 in total. Default: none.
    /// </summary>
    public IReadOnlyDictionary<string, string>? Headers { get; init; }

    /// <summary>Gets the compression of both directions. Compression costs CPU time, so it pays off only on slow networks. Default: none.</summary>
    public StreamCompression Compression { get; init; }

    /// <summary>
    /// Gets the time that the other side has to accept the stream: more than zero, at most one hour. It does not limit the duration of the stream.
    /// Default: 5 seconds.
    /// </summary>
    public TimeSpan Timeout { get; init; } = Messaging.MessageLimits.DefaultTimeout;
}
