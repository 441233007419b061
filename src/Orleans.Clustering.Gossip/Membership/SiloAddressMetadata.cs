using System.Globalization;
using Gossip.Silos;

namespace Orleans.Clustering.Gossip;

/// <summary>Reads the address of a silo from the metadata of its node.</summary>
internal static class SiloAddressMetadata
{
    /// <summary>
    /// Gets a member's silo address. Returns null if the member has no silo (a client, for example), or if the metadata value is not a valid address.
    /// </summary>
    public static SiloAddress? SiloOf(global::Gossip.ClusterMember member) =>
        SiloMetadata.AddressOf(member) is { } text && SiloAddress.TryParse(text, CultureInfo.InvariantCulture, out var silo) ? silo : null;
}
