namespace Gossip;

/// <summary>The options of the cluster's cache on this node.</summary>
public sealed class GossipCacheOptions
{
    /// <summary>The section of the configuration from which the options are read: <c>GossipCache</c>.</summary>
    public const string SectionName = "GossipCache";

    /// <summary>The size of the largest value: 4 MiB.</summary>
    public const int MaxValueBytes = 4 << 20;

    internal const long MinBytes = 2 * MaxValueBytes;
    internal const int MaxCopies = 8;

    /// <summary>
    /// The memory that entries may take on this node, with their keys and tags. Beyond it, those that were used longest ago are evicted. At least 8 MiB.
    /// Default: 256 MiB, or a quarter of the process's memory limit if that is less.
    /// </summary>
    public long MaxBytes { get; set; } = DefaultBytes(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    /// <summary>
    /// The number of nodes that keep each entry, from 1 to 8. With 1, a crash loses the node's entries. If nodes differ, the highest number counts.
    /// Default: 2.
    /// </summary>
    public int Copies { get; set; } = 2;

    /// <summary>
    /// How long a call may wait for other nodes before it throws <see cref="GossipCacheException"/>. It should be longer than the 5 s that the loss
    /// of a node can take. Greater than zero, and at most one hour. Default: 10 s.
    /// </summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Whether each side of a network partition may go on, so that one side can serve values that the other has removed. The cache then needs no
    /// restart after the loss of half or more of its machines. Do not set it for sessions. Give all nodes the same value. Default: false.
    /// </summary>
    public bool AllowStaleValues { get; set; }

    internal static long DefaultBytes(long memoryLimit) => Math.Clamp(memoryLimit / 4, MinBytes, 256 << 20);
}
