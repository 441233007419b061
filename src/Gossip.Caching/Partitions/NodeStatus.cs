using Gossip.Wire;

namespace Gossip.Caching;

/// <summary>The only message of cache membership: heartbeat, lease and vote. A later status replaces all earlier ones, so none is retried.</summary>
[WireMessage]
internal sealed partial record NodeStatus
{
    /// <summary>The hash of the application's name.</summary>
    [Field(1)]
    public ulong Application { get; init; }

    /// <summary>The id that the sender has as a member, or asks for as a non-member.</summary>
    [Field(2, IsFixed = true)]
    public ulong MemberId { get; init; }

    /// <summary>The sender's clock. It rises with each status.</summary>
    [Field(3, Max = CacheWire.Large)]
    public TimeSpan Sent { get; init; }

    /// <summary>The latest <see cref="Sent"/> that the sender has from the receiver.</summary>
    [Field(4, Max = CacheWire.Large)]
    public TimeSpan Echo { get; init; }

    /// <summary>Whether the sender grants a lease: it will not vote to remove the receiver for that time, counted from <see cref="Echo"/>.</summary>
    [Field(5)]
    public bool Grants { get; init; }

    [Field(6, IsFixed = true)]
    public ulong TableId { get; init; }

    /// <summary>The sender's table, unless the receiver is known to have it.</summary>
    [Field(7)]
    public PartitionTable? Table { get; init; }

    /// <summary>The highest ballot for the next table that the sender knows.</summary>
    [Field(8, Max = CacheWire.Large)]
    public long Promised { get; init; }

    [Field(9)]
    public PartitionTableProposal? Proposed { get; init; }

    [Field(10)]
    public PartitionTableProposal? Accepted { get; init; }

    /// <summary>The members of its table that the sender finds slow or silent.</summary>
    [Field(11)]
    public ulong Suspects { get; init; }

    [Field(12)]
    public bool HasLease { get; init; }

    /// <summary>Whether the sender has copied all partitions that its table gives it.</summary>
    [Field(13)]
    public bool HasCopied { get; init; }

    [Field(14)]
    public bool IsStopping { get; init; }

    /// <summary>Whether the sender has recently left a table, and does not want to rejoin yet.</summary>
    [Field(15)]
    public bool IsBackingOff { get; init; }

    [Field(16, Max = GossipCacheOptions.MaxCopies)]
    public int Copies { get; init; }

    /// <summary>Grows with the writes of the sender's cache. Of two caches with equally many members that meet, the heavier stays.</summary>
    [Field(17, Max = CacheWire.Large)]
    public long Weight { get; init; }

    /// <summary>How long work waits for the sender's thread pool.</summary>
    [Field(18, Max = CacheWire.Large)]
    public TimeSpan Delay { get; init; }

    /// <summary>The id of the oldest member of a cache that has yielded to another one, or 0. All members of its table leave too.</summary>
    [Field(19)]
    public ulong YieldedBy { get; init; }

    /// <summary>
    /// A hash of the sender's IP address, or of its id if it has only a URL. It is 0 from a node that knows no <see cref="PartitionTable.NonVoters"/>.
    /// </summary>
    [Field(20)]
    public ulong Machine { get; init; }

    private bool IsWellFormed() => Table is null || Table.Id == TableId;
}

[WireMessage]
internal sealed partial record PartitionTableProposal([Field(1, Max = CacheWire.Large)] long Ballot, [Field(2)] PartitionTable Table);
