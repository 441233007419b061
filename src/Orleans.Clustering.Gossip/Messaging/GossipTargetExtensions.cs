using Gossip;
using Orleans.Clustering.Gossip;

namespace Orleans.Runtime;

/// <summary>The targets that need a type of Orleans.</summary>
public static class GossipTargetExtensions
{
    extension(Target)
    {
        /// <summary>Creates a target for one silo, which can be the sender's own.</summary>
        /// <param name="address">The address of the silo. A restarted silo has another one.</param>
        /// <returns>The target. At an unknown or ended silo, the outcome is <see cref="SendOutcome.Unreachable"/> or <see cref="SendOutcome.Left"/>.</returns>
        public static Target Silo(SiloAddress address)
        {
            ArgumentNullException.ThrowIfNull(address);
            return MessageHostLink.TargetOf(SiloRow.KeyOf(address));
        }
    }
}
