namespace Gossip.World;

/// <summary>A bad outcome that the manual allows in certain circumstances. A check that accepts such an outcome records it, and the run continues.</summary>
/// <param name="Text">What has happened.</param>
/// <param name="Page">The page that states it.</param>
internal record Excuse(string Text, string Page)
{
    public static Excuse SuccessorLacksWrites { get; } = new(
        "an automatic recovery without directories has lost writes", "docs/features/coordination.md#recovery");

    public static Excuse RemedyLacksWrites { get; } = new(
        "an operator has given up writes whose copies were lost", "docs/orleans/recovery.md#voters-are-permanently-lost");

    public static Excuse MemoryLost { get; } = new("a cluster without data directories has lost its store", "docs/orleans/storage.md#data-directory");

    public static Excuse DisksAway { get; } = new(
        "nodes without a directory have begun anew while all nodes with one were away", "docs/orleans/recovery.md#nodes-without-a-directory");

    public static Excuse RivalSuccessor { get; } = new("a successor arose out of reach of its rival", "docs/reference/limits.md#two-tables");

    public static Excuse SecondTable { get; } = new("a new table arose while no member with the old one was in reach", "docs/reference/limits.md#two-tables");

    public static Excuse LateListInPartition { get; } = new("a late list hid the other side of a partition", "docs/internals/voters.md#two-tables");

    public static Excuse DeletedPodsRunOn { get; } = new("pods that were deleted by force kept their own table", "docs/internals/voters.md#two-tables");

    public static Excuse HolderInEachStore { get; } = new("two stores have each granted the lock", "docs/reference/limits.md#two-tables");

    public static Excuse TwoClusters { get; } = new("a possible second table needs an operator", "docs/orleans/recovery.md#two-clusters");

    public static Excuse LostMajority { get; } = new("a lost majority needs an operator", "docs/orleans/recovery.md#voters-are-permanently-lost");

    public static Excuse NoRelay { get; } = new(
        "no third member of the same cluster could relay", "docs/features/handlers.md#members-without-a-direct-connection");

    public static Excuse UnjoinedPublisher { get; } = new("a publisher had not joined the subscriber's cluster", "docs/features/topics.md#delivery");

    public static Excuse MissedAfterFailure { get; } = new("a client missed a publication after a failure", "docs/features/topics.md#clients");

    public static Excuse CacheTie { get; } = new("the halves of a tie have served stale values, as allowed", "docs/web/caching.md#stale-values");

    public static Excuse CacheCopiesLost { get; } = new(
        "an entry was lost with its copies, or with the majority", "docs/web/caching.md#scaling-and-failures");

    public sealed override string ToString() => $"{Text} ({Page})";
}
