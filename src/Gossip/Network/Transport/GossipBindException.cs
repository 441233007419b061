namespace Gossip;

/// <summary>The exception that is thrown when a node cannot listen on its endpoint. The message names the endpoint, the cause and the remedy.</summary>
public sealed class GossipBindException : GossipException
{
    /// <summary>Creates an exception without a message.</summary>
    public GossipBindException()
    {
    }

    /// <summary>Creates an exception with a message.</summary>
    /// <param name="message">The endpoint, the cause and the remedy.</param>
    public GossipBindException(string message)
        : base(message)
    {
    }

    /// <summary>Creates an exception with a message and a cause.</summary>
    /// <param name="message">The endpoint, the cause and the remedy.</param>
    /// <param name="innerException">The error of the operating system.</param>
    public GossipBindException(string message, Exception? innerException)
        : base(message, innerException)
    {
    }
}
