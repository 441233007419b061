namespace Gossip.Engine;

/// <summary>
/// Limits for the tags and metadata of one node. Every member stores those of all others, so these limits protect the whole cluster.
/// </summary>
internal sealed record FactLimits
{
    /// <summary>
    /// The factor by which a replica may exceed the limits. While a change arrives in parts, a replica holds old and new facts of the owner, and each
    /// of the two sets is within the limits.
    /// </summary>
    public const int ReplicaHeadroom = 2;

    /// <summary>
    /// The number of additional facts allowed for the library's own entries, such as heartbeats and the node's notice about the table. Tombstones may
    /// fill all room that is free.
    /// </summary>
    private const int OwnFacts = 512;
    private const int OwnBytes = 32 * 1024;

    private const string RaiseBytes = "Store less, or raise GossipOptions.MaxMetadataBytes on every node.";
    private const string UseFewer = "Use fewer tags and keys.";
    private const string UseFewerHeartbeats = "Use fewer tags and keys, or send heartbeats for fewer rows.";
    private const string UseShorter = "Use a shorter tag or key.";

    public static FactLimits Default { get; } = new();

    /// <summary>The longest tag or key, in bytes of UTF-8.</summary>
    public int MaxKeyBytes { get; init; } = 256;

    /// <summary>The largest number of tags and metadata keys that a user sets.</summary>
    public int MaxFacts { get; init; } = 1024;

    /// <summary>The largest size of the user's tags and metadata, in bytes on the wire.</summary>
    public int MaxBytes { get; init; } = 64 * 1024;

    /// <summary>Whether a replica may read a delta. This is checked before anything is allocated for it.</summary>
    public bool Admit(scoped in FactsDelta delta) =>
        delta.LongestKey <= MaxKeyBytes && AdmitReplica(delta.Count, delta.SizeInBytes);

    /// <summary>Whether a replica may grow to this size.</summary>
    public bool AdmitReplica(int count, int sizeInBytes) =>
        count <= (long)MaxFacts * ReplicaHeadroom && sizeInBytes <= (long)MaxBytes * ReplicaHeadroom;

    /// <exception cref="MetadataLimitException">The key is longer than allowed.</exception>
    public void CheckKey(string key, int keyBytes)
    {
        if (keyBytes > MaxKeyBytes)
        {
            throw new MetadataLimitException(
                $"The length in bytes of the tag or key '{key.AsSpan(0, Math.Min(key.Length, MaxKeyBytes))}'", keyBytes, MaxKeyBytes, UseShorter);
        }
    }

    /// <summary>Whether an owner may have as much as this, tombstones included.</summary>
    public bool AdmitOwner(int count, int sizeInBytes) => count <= MaxAllFacts && sizeInBytes <= MaxAllBytes;

    /// <summary>Checks the facts that an owner would have. Tombstones do not count, because the owner can forget them.</summary>
    /// <exception cref="MetadataLimitException">The owner would have more facts or bytes than allowed.</exception>
    public void Check(ReadOnlySpan<Fact> facts)
    {
        int count = 0, size = 0, users = 0, usersSize = 0;
        foreach (var fact in facts)
        {
            if (fact.IsTombstone)
            {
                continue;
            }

            count++;
            size += fact.Size;
            if (fact.Kind != FactKind.System)
            {
                users++;
                usersSize += fact.Size;
            }
        }

        Check("The number of tags and metadata keys", users, MaxFacts, UseFewer);
        Check("The size in bytes of all tags and metadata", usersSize, MaxBytes, RaiseBytes);
        Check("The number of tags, metadata keys and the node's own entries", count, MaxAllFacts, UseFewerHeartbeats);
        Check("The size in bytes of all tags, metadata and the node's own entries", size, MaxAllBytes, UseFewerHeartbeats);
    }

    /// <summary>The largest number of facts of an owner, with tombstones. A replica accepts at least as many.</summary>
    private int MaxAllFacts => MaxFacts + Math.Min(MaxFacts, OwnFacts);

    private int MaxAllBytes => MaxBytes + Math.Min(MaxBytes, OwnBytes);

    private static void Check(string what, int actual, int maximum, string remedy)
    {
        if (actual > maximum)
        {
            throw new MetadataLimitException(what, actual, maximum, remedy);
        }
    }
}
