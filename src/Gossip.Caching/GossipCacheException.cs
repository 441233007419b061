namespace Gossip;

/// <summary>
/// The cache could not reach the nodes that it needs within <see cref="GossipCacheOptions.Timeout"/>, or it went on without this node during a write.
/// After a write or removal that failed so, readers can get the old or the new value. Repeat the call.
/// </summary>
public sealed class GossipCacheException : GossipException
{
    /// <summary>Creates the exception with a default message.</summary>
    public GossipCacheException()
    {
    }

    /// <summary>Creates the exception with a message.</summary>
    /// <param name="message">What failed, and what to do.</param>
    public GossipCacheException(string message)
        : base(message)
    {
    }

    /// <summary>Creates the exception with a message and a cause.</summary>
    /// <param name="message">What failed, and what to do.</param>
    /// <param name="innerException">The cause.</param>
    public GossipCacheException(string message, Exception? innerException)
        : base(message, innerException)
    {
    }
}
