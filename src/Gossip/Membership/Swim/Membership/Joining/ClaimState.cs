namespace Gossip.Swim;

/// <summary>The states of an <see cref="IdentityClaim"/>.</summary>
internal enum ClaimState
{
    /// <summary>The node tries its seeds. It has done no work.</summary>
    Joining,

    /// <summary>It has met a duplicate node with a higher precedence while it tried its seeds.</summary>
    Outranked,

    /// <summary>It has started, but has met no member, and is no majority.</summary>
    Alone,

    /// <summary>It keeps its id permanently. A node that cannot vote begins here.</summary>
    Held,

    /// <summary>It must stop.</summary>
    Yielded,
}

/// <summary>What a starting node does next.</summary>
internal enum ClaimStep
{
    Run,

    /// <summary>Try the seeds again that have refused the id.</summary>
    Retry,

    /// <summary>Also try those that could not be reached.</summary>
    AwaitOriginal,

    /// <summary>Give the winner time to stop, and then ask it too.</summary>
    AwaitStop,
    Yield,
}
