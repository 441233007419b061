using System.Globalization;

namespace Orleans.Clustering.Gossip;

/// <summary>Reads the address of a silo from the metadata of its node.</summary>
internal static class SiloAddressMetadata
{
    /// <summary>The metadata key of the silo's address.</summary>
    public const string SiloKey = "orleans.silo";

    /// <summary>
    /// Gets a member's silo address. Returns null if the member has no silo (a client, for example), or if the metadata value is not a valid address.
    /// </summary>
    public static SiloAddress? SiloOf(global::Gossip.ClusterMember member) =>
        member.Metadata.TryGetValue(SiloKey, out var value) && value.TryGet<string>(out var text)
            && SiloAddress.TryParse(text, CultureInfo.InvariantCulture, out var silo) ? silo : null;
}
