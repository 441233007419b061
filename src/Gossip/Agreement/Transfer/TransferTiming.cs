namespace Gossip.Agreement;

/// <summary>The timing of a <see cref="StateTransfer"/>. It does not affect correctness.</summary>
internal sealed record TransferTiming
{
    /// <summary>The largest chunk. Only one is on its way, so the votes of both registers never wait behind more than this on their connection.</summary>
    public int ChunkBytes { get; init; } = 320 * 1024;

    /// <summary>The shortest time after which a chunk is requested again. The time is longer if the last chunk was slow.</summary>
    public TimeSpan ResendInterval { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>How long a silent sender may keep the receiver from fetching what another sender offers.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>How long an interrupted transfer can be resumed, and how long states are kept that only a transfer needs.</summary>
    public TimeSpan Retention { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>How long the coordinator keeps the state of a silent voter, and a candidate the state that it was sent to become a voter.</summary>
    public TimeSpan VoterRetention { get; init; } = TimeSpan.FromMinutes(2);
}
