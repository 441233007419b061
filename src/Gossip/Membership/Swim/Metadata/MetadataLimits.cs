namespace Gossip.Swim;

/// <summary>
/// Limits on the metadata entries that one node owns. Every member stores a replica of every other member's entries, so these limits protect the
/// whole cluster.
/// </summary>
internal sealed record MetadataLimits
{
    /// <summary>
    /// The factor by which a replica may exceed the limits. While a change arrives in parts, a replica can hold both the owner's old entries and its new
    /// ones.
    /// </summary>
    public const int ReplicaHeadroom = 2;

    /// <summary>
    /// The number of additional entries allowed for the library's own values, such as heartbeats and the node's voting status. Tombstones (records of
    /// deletions) may use any capacity that is left.
    /// </summary>
    private const int SystemEntryAllowance = 512;
    private const int SystemByteAllowance = 32 * 1024;

    private const string TooManyBytesRemedy = "Store less, or raise GossipOptions.MaxMetadataBytes on every node.";
    private const string TooManyKeysRemedy = "Use fewer tags and keys.";
    private const string TotalLimitRemedy = "Use fewer tags and keys, or send heartbeats for fewer table rows. Heartbeats count towards this limit.";
    private const string KeyTooLongRemedy = "Use a shorter tag or key.";

    public static MetadataLimits Default { get; } = new();

    /// <summary>The maximum length of a tag or key, in UTF-8 bytes.</summary>
    public int MaxKeyBytes { get; init; } = 256;

    /// <summary>The maximum number of tags and metadata keys that the user can set.</summary>
    public int MaxEntries { get; init; } = 1024;

    /// <summary>The maximum total size of the user's tags and metadata, in bytes on the wire.</summary>
    public int MaxBytes { get; init; } = 64 * 1024;

    /// <summary>Whether a received delta (a batch of changed entries) is within the limits. This is checked before any memory is allocated for it.</summary>
    public bool AllowsDelta(scoped in MetadataDelta delta) =>
        delta.LongestKey <= MaxKeyBytes && AllowsReplica(delta.Count, delta.SizeInBytes);

    /// <summary>Whether a replica may grow to this size.</summary>
    public bool AllowsReplica(int count, int sizeInBytes) =>
        count <= (long)MaxEntries * ReplicaHeadroom && sizeInBytes <= (long)MaxBytes * ReplicaHeadroom;

    /// <exception cref="MetadataLimitException">The key is longer than allowed.</exception>
    public void CheckKey(string key, int keyBytes)
    {
        if (keyBytes > MaxKeyBytes)
        {
            throw new MetadataLimitException(
                $"The length in bytes of the tag or key '{key.AsSpan(0, Math.Min(key.Length, MaxKeyBytes))}'", keyBytes, MaxKeyBytes, KeyTooLongRemedy);
        }
    }

    /// <summary>Whether an owner may have this many entries and bytes, including tombstones.</summary>
    public bool AllowsOwner(int count, int sizeInBytes) => count <= MaxAllEntries && sizeInBytes <= MaxAllBytes;

    /// <summary>Checks the entries that an owner would have after a change. Tombstones do not count, because the owner can discard them.</summary>
    /// <exception cref="MetadataLimitException">The owner would have more entries or bytes than allowed.</exception>
    public void Check(ReadOnlySpan<MetadataEntry> entries)
    {
        int count = 0, size = 0, userCount = 0, userSize = 0;
        foreach (var entry in entries)
        {
            if (entry.IsTombstone)
            {
                continue;
            }

            count++;
            size += entry.Size;
            if (entry.Kind != MetadataKind.System)
            {
                userCount++;
                userSize += entry.Size;
            }
        }

        Check("The number of tags and metadata keys", userCount, MaxEntries, TooManyKeysRemedy);
        Check("The size in bytes of all tags and metadata", userSize, MaxBytes, TooManyBytesRemedy);
        Check("The number of tags, metadata keys and the library's own entries", count, MaxAllEntries, TotalLimitRemedy);
        Check("The size in bytes of all tags, metadata and the library's own entries", size, MaxAllBytes, TotalLimitRemedy);
    }

    /// <summary>The maximum number of entries that an owner can have, including tombstones. A replica accepts at least as many.</summary>
    private int MaxAllEntries => MaxEntries + Math.Min(MaxEntries, SystemEntryAllowance);

    private int MaxAllBytes => MaxBytes + Math.Min(MaxBytes, SystemByteAllowance);

    private static void Check(string quantity, int actual, int maximum, string remedy)
    {
        if (actual > maximum)
        {
            throw new MetadataLimitException(quantity, actual, maximum, remedy);
        }
    }
}
