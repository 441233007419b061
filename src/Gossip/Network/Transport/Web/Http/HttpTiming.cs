namespace Gossip.Transport;

/// <summary>The timeouts of HTTP sessions.</summary>
internal static class HttpTiming
{
    /// <summary>
    /// How long a server holds a request while it has no data to answer with. It is well below 30 seconds, after which some gateways end a request.
    /// It is also the interval between keep-alives, and the timeout for reading the body of a request.
    /// </summary>
    public static readonly TimeSpan HoldTimeout = TimeSpan.FromSeconds(15);

    /// <summary>The time after which a client considers a request or its answer lost.</summary>
    public static readonly TimeSpan RequestTimeout = HoldTimeout + TimeSpan.FromSeconds(5);

    /// <summary>The time without a request after which a session ends. It is long enough to retry a lost request, or for a proxy to restart.</summary>
    public static readonly TimeSpan SessionTimeout = 2 * RequestTimeout;
}
