namespace Gossip.Paxos;

/// <summary>The timing of a <see cref="StateTransfer"/>. It does not affect correctness.</summary>
internal sealed record TransferTiming
{
    /// <summary>The size of the largest chunk. Only one chunk is in flight, so a vote on the same connection never waits behind more bytes than this.</summary>
    public int ChunkBytes { get; init; } = 320 * 1024;

    /// <summary>The shortest time after which a chunk is requested again. The time is longer if the last chunk was slow.</summary>
    public TimeSpan ResendInterval { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>How long a silent sender may keep the receiver from fetching what another sender offers.</summary>
    public TimeSpan StallTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>How long an interrupted transfer can be resumed, and how long states are kept that only a transfer needs.</summary>
    public TimeSpan Retention { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>How long the coordinator keeps the state of a silent voter, and how long a future voter keeps a staged state.</summary>
    public TimeSpan VoterRetention { get; init; } = TimeSpan.FromMinutes(2);
}
