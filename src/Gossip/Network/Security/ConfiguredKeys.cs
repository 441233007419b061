namespace Gossip.Security;

/// <summary>Compares the key in use with the keys that a node would have after a restart.</summary>
internal static class ConfiguredKeys
{
    /// <summary>Gets a warning if the configured keys lack the primary key, or else null.</summary>
    public static string? FindProblem(KeyRing ring, IEnumerable<string> configured) =>
        ring.Primary is not { } primary || configured.Any(text => Matches(text, primary))
            ? null
            : $"This node could not rejoin after a restart: it encrypts with key {primary}, which is not in its configuration. "
                + "Put that key first in EncryptionKeys. If the configuration does not reload, then restart the node.";

    private static bool Matches(string text, RingKey key)
    {
        try
        {
            return RingKey.Parse(text).Fingerprint == key.Fingerprint;
        }
        catch (GossipKeyException)
        {
            return false; // a reloaded configuration is not validated
        }
    }
}
