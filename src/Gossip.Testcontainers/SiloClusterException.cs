namespace Gossip.Testcontainers;

/// <summary>Thrown when a <see cref="SiloCluster"/> cannot start or settle. If containers exist, the message has their states and last log lines.</summary>
public sealed class SiloClusterException : GossipException
{
    internal SiloClusterException(string message, Exception? innerException = null)
        : base(message, innerException)
    {
    }
}
