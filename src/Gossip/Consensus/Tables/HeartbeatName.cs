using System.Security.Cryptography;
using System.Text;
using Gossip.Swim;

namespace Gossip.Tables;

/// <summary>
/// The name under which a row's heartbeat is gossiped. It is the row's key, or a hash of that key if it is too long. The length is limited because the name
/// becomes part of the key of a metadata entry.
/// </summary>
internal static class HeartbeatName
{
    private const string HashPrefix = "sha256:";
    private static readonly int MaxBytes = MetadataLimits.Default.MaxKeyBytes - Encoding.UTF8.GetByteCount(TableMetadataKeys.HeartbeatPrefix);

    /// <summary>Gets the name of a row. No two keys have the same name, because a key that looks like a hash is hashed, too.</summary>
    public static string FromKey(string key) =>
        Encoding.UTF8.GetByteCount(key) <= MaxBytes && !key.StartsWith(HashPrefix, StringComparison.Ordinal)
            ? key
            : HashPrefix + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)));
}
