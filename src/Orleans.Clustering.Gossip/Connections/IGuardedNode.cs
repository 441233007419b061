using Gossip.Security;

namespace Orleans.Clustering.Gossip;

/// <summary>What the guard of Orleans' connections needs to know of its silo or client. Each answer but the first can change.</summary>
internal interface IGuardedNode
{
    /// <summary>The highest level that this side uses.</summary>
    GrainConnections Level { get; }

    KeyRing Keys { get; }

    /// <summary>Whether a new connection may go without a proof, because a live silo is known to be <see cref="GrainConnections.Open"/>.</summary>
    bool AdmitsUnproven { get; }

    /// <summary>Whether a connection without a proof may stay, because a live silo may still be <see cref="GrainConnections.Open"/>.</summary>
    bool KeepsUnproven { get; }
}
