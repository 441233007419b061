namespace Gossip;

/// <summary>Thrown when a payload cannot be written, or cannot be read as the requested type.</summary>
public sealed class PayloadException : GossipException
{
    /// <summary>Creates the exception. Intended for implementations of <see cref="IMessageCodec"/>.</summary>
    /// <param name="message">The cause, and what to change.</param>
    /// <param name="innerException">The inner exception, or null.</param>
    public PayloadException(string message, Exception? innerException = null)
        : base(message, innerException)
    {
    }
}
