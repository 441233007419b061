namespace Gossip;

/// <summary>Thrown when a node has no metadata under a key.</summary>
public sealed class MetadataKeyNotFoundException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public MetadataKeyNotFoundException(string key)
        : base($"There is no metadata under the key '{key}'. Keys are case-sensitive. If the key may be absent, use TryGet or ConvertOr.") =>
        Key = key;

    /// <summary>The missing key.</summary>
    public string Key { get => Get(""); private init => Set(value); }
}
