using System.Collections.Immutable;
using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>What a node has read of its platform's list of all nodes. Immutable and pure. Times count from the node's first lookup.</summary>
internal sealed record NodeList
{
    /// <summary>How far the platform's answers may lag. The DNS server of Kubernetes usually caches them for this time.</summary>
    public static readonly TimeSpan MaxLag = TimeSpan.FromSeconds(30);

    /// <summary>How long an answer counts, from the start of its lookup.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(5);

    /// <summary>How long the list must be unchanged before its nodes create a register.</summary>
    public static readonly TimeSpan StableTime = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan WithdrawalTime = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan BarTime = 2 * WithdrawalTime;

    /// <summary>How long a voter must be off the list before it counts as lost. If it still runs, it has seen that too, and has stopped voting.</summary>
    /// <remarks>
    /// This assumes that the voter's lookups lag no more than this node's. Without that assumption, each recovery would take <see cref="MaxLag"/> longer. It
    /// matters only for a node that keeps running after the platform has deleted it.
    /// </remarks>
    public static TimeSpan LossTime => BarTime + MaxAge;

    /// <summary>The addresses. Empty while there is a <see cref="Problem"/>.</summary>
    public ImmutableHashSet<NodeEndpoint> Nodes { get; private init; } = [];

    /// <summary>The listed addresses that have refused all connections for <see cref="LossTime"/>, as the pod of a stuck rollout does.</summary>
    public ImmutableHashSet<NodeEndpoint> Vacant { get; init; } = [];

    /// <summary>Why the list is unknown, or null.</summary>
    public string? Problem { get; private init; } = "the first lookup has not finished";

    /// <summary>For how long all lookups have given <see cref="Nodes"/>.</summary>
    public TimeSpan StableFor { get; private init; }

    /// <summary>What this node may do. A failed lookup does not change it.</summary>
    public PlatformListState PlatformListState => (ReadAt - OffSince) switch
    {
        { } time when time >= BarTime => PlatformListState.Barred,
        { } time when time >= WithdrawalTime => PlatformListState.Withdrawn,
        _ => PlatformListState.Listed,
    };

    private TimeSpan ReadAt { get; init; }

    private TimeSpan? OffSince { get; init; }

    /// <summary>Adds the answer of a lookup that began at a time.</summary>
    public NodeList With(TimeSpan time, ImmutableHashSet<NodeEndpoint> nodes, NodeEndpoint self)
    {
        if (nodes.IsEmpty)
        {
            return WithFailure("it is empty");
        }

        // An early answer may have been cached before this node started.
        var isOffList = time >= MaxLag && !nodes.Any(node => node.SharesAddressWith(self));
        return new NodeList
        {
            Nodes = nodes,
            Vacant = Vacant,
            Problem = null,
            ReadAt = time,
            StableFor = At(time).Nodes.SetEquals(nodes) ? StableFor + time - ReadAt : TimeSpan.Zero,
            OffSince = isOffList ? OffSince ?? time : null,
        };
    }

    public NodeList WithFailure(string problem) => this with { Nodes = [], Problem = problem, StableFor = TimeSpan.Zero };

    /// <summary>Gets what is still known at a time.</summary>
    public NodeList At(TimeSpan time) => Problem is null && time - ReadAt > MaxAge ? WithFailure("its lookup takes too long") : this;
}

/// <summary>Whether a node finds itself on the platform's list, and so may vote and write.</summary>
internal enum PlatformListState
{
    /// <summary>The node is on the list, or has not been missing from it for long.</summary>
    Listed,

    /// <summary>The node is off the list, and asks to be replaced as a voter.</summary>
    Withdrawn,

    /// <summary>The node has stayed off the list. It neither votes nor writes, so its locks end with their lease.</summary>
    Barred,
}
