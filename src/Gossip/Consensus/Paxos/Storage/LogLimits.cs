namespace Gossip.Paxos;

/// <summary>Decides at which size of the logs a checkpoint replaces them. All sizes are in bytes.</summary>
/// <param name="minBytes">The size below which no checkpoint is written.</param>
/// <param name="checkpointBytes">The size of the last checkpoint.</param>
/// <param name="isLarge">Whether the directory has version 2, whose checkpoints are written in the background.</param>
internal readonly struct LogLimits(long minBytes, long checkpointBytes, bool isLarge)
{
    public const long DefaultMinBytes = 1024 * 1024;

    /// <summary>
    /// A large checkpoint writes the whole store and its change log, and flushes several files. So it waits for this multiple of the default least size.
    /// </summary>
    private const int LargeLogFactor = 16;

    /// <summary>How many times longer a byte of small writes takes to replay than a byte of a checkpoint takes to read. Measured: 4 to 7.</summary>
    private const int ReplayCost = 6;

    /// <summary>Writes wait for a small checkpoint. To make that rare, the log may be this many times as large as the checkpoint.</summary>
    private const int SmallLogFactor = 8;

    /// <summary>Caps the effect of <see cref="SmallLogFactor"/> at this multiple of the least size, which keeps the next start short.</summary>
    private const int MaxSmallLogs = 4;

    /// <summary>The size at which the next checkpoint begins.</summary>
    public long CheckpointAt
    {
        get
        {
            var floor = isLarge ? LargeFloor : Math.Clamp(SmallLogFactor * checkpointBytes, minBytes, MaxSmallLogs * minBytes);
            return Math.Max(floor, checkpointBytes);
        }
    }

    /// <summary>The size at which writes wait for the checkpoint in the background. It bounds what a start after a crash replays.</summary>
    public long StallAt => CheckpointAt + Math.Max(checkpointBytes, CheckpointAt / 2);

    /// <summary>The size from which a checkpoint at shutdown makes the next start much faster.</summary>
    public long CompactAt => Math.Max(minBytes, checkpointBytes / ReplayCost);

    /// <summary>A least size below the default asks for frequent checkpoints, as simulations do, so it is not multiplied.</summary>
    private long LargeFloor => minBytes < DefaultMinBytes ? minBytes : LargeLogFactor * minBytes;
}
