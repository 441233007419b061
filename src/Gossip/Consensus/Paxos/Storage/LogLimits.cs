namespace Gossip.Paxos;

/// <summary>Decides at which size of the logs a checkpoint replaces them. All sizes are in bytes.</summary>
/// <param name="minBytes">The size below which no checkpoint is written.</param>
/// <param name="checkpointBytes">The size of the last checkpoint.</param>
/// <param name="isLarge">Whether the directory has version 2, whose checkpoints are written in the background.</param>
/// <param name="steps">The work of the rounds, changes and edits in the logs, counted in edits.</param>
internal readonly struct LogLimits(long minBytes, long checkpointBytes, bool isLarge, long steps)
{
    public const long DefaultMinBytes = 1024 * 1024;

    private const int StallFactor = 2;

    /// <summary>A large checkpoint writes the whole store and its change log, and flushes several files. So it waits for this much to replay.</summary>
    private const long UsualReplayBytes = 16 * 1024 * 1024;

    /// <summary>What a start after a crash replays in less than a second.</summary>
    private const long MaxReplayBytes = 24 * 1024 * 1024;

    /// <summary>What a step counts towards those sizes, because a log of many small writes takes longest to replay.</summary>
    private const int StepBytes = 256;

    /// <summary>How many times longer a byte of small writes takes to replay than a byte of a checkpoint takes to read. Measured: 4 to 7.</summary>
    private const int ReplayCost = 6;

    /// <summary>Writes wait for a small checkpoint. To make that rare, the log may be this many times as large as the checkpoint.</summary>
    private const int SmallLogFactor = 8;

    /// <summary>Caps the effect of <see cref="SmallLogFactor"/> at this multiple of the least size, which keeps the next start short.</summary>
    private const int MaxSmallLogs = 4;

    /// <summary>The size at which the next checkpoint begins.</summary>
    public long CheckpointAt => Math.Max(ProportionalBytes, Allow(UsualReplayBytes));

    /// <summary>The size at which writes wait for the checkpoint in the background.</summary>
    public long StallAt => Math.Max(StallFactor * ProportionalBytes, Allow(MaxReplayBytes));

    /// <summary>The size from which a checkpoint at shutdown makes the next start much faster.</summary>
    public long CompactAt => Math.Max(minBytes, checkpointBytes / ReplayCost);

    /// <summary>The size that keeps the cost of checkpoints in proportion to the writes.</summary>
    private long ProportionalBytes
    {
        get
        {
            var floor = isLarge ? minBytes : Math.Clamp(SmallLogFactor * checkpointBytes, minBytes, MaxSmallLogs * minBytes);
            return Math.Max(floor, checkpointBytes);
        }
    }

    /// <summary>Gets the size of logs that cost this much to replay. A least size below the default asks for frequent checkpoints, as simulations do.</summary>
    private long Allow(long replayBytes) => isLarge && minBytes >= DefaultMinBytes ? replayBytes - (StepBytes * Math.Min(steps, replayBytes)) : 0;
}
