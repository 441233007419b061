namespace Gossip;

/// <summary>Thrown when an address is malformed or cannot be used. The message names the address, the problem and how to fix it.</summary>
public sealed class GossipAddressException : GossipException
{
    /// <summary>Creates an exception without a message.</summary>
    public GossipAddressException()
    {
    }

    /// <summary>Creates an exception with a message.</summary>
    /// <param name="message">A message that names the address, the problem and how to fix it.</param>
    public GossipAddressException(string message)
        : base(message)
    {
    }

    /// <summary>Creates an exception with a message and a cause.</summary>
    /// <param name="message">A message that names the address, the problem and how to fix it.</param>
    /// <param name="innerException">The cause.</param>
    public GossipAddressException(string message, Exception? innerException)
        : base(message, innerException)
    {
    }
}
