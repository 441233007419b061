namespace Gossip.Caching;

/// <summary>Why some seats may go on without the rest, or may not. These are the rows of "Splits" in docs/internals/feature-internals.md, in order.</summary>
internal enum QuorumFinding
{
    Majority,
    Minority,
    RestIsRunning,
    RestMayHaveGoneOn,
    Waiting,
    RestIsSilent,
}
