using Gossip;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Thrown when a silo cannot use the cluster's membership table or store, when another silo runs at the same address, or when a command to a silo
/// fails. The message names the cause and the nodes involved.
/// </summary>
public sealed class GossipClusteringException : GossipException
{
    internal GossipClusteringException(string message, Exception? innerException = null)
        : base(message, innerException)
    {
    }
}
