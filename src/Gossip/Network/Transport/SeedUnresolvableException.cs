namespace Gossip;

/// <summary>The exception for a seed whose name does not resolve to an address. The name is looked up again at the next join attempt.</summary>
public sealed class SeedUnresolvableException : GossipException
{
    /// <summary>Creates an exception without a message.</summary>
    public SeedUnresolvableException()
    {
    }

    /// <summary>Creates an exception with a message.</summary>
    /// <param name="message">The name, the cause and the remedy.</param>
    public SeedUnresolvableException(string message)
        : base(message)
    {
    }

    /// <summary>Creates an exception with a message and a cause.</summary>
    /// <param name="message">The name, the cause and the remedy.</param>
    /// <param name="innerException">The error of the name lookup.</param>
    public SeedUnresolvableException(string message, Exception? innerException)
        : base(message, innerException)
    {
    }
}
