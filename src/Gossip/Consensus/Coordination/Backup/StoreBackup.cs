using Gossip.Coordination;

namespace Gossip;

/// <summary>Describes a backup of the store: one that was written, verified or imported.</summary>
/// <param name="Version">The version of the store in the backup. No version or fencing token of that moment is higher.</param>
/// <param name="Time">When the backup was made, by the clock of the node that exported it.</param>
/// <param name="Prefix">The prefix of the keys; empty for the whole store.</param>
/// <param name="Count">The number of entries.</param>
/// <param name="Size">The size of the entries in bytes, as the store counts it.</param>
public sealed record StoreBackup(long Version, DateTimeOffset Time, string Prefix, int Count, long Size)
{
    /// <summary>Reads a whole backup and checks that it is intact. This needs no node.</summary>
    /// <param name="source">The backup, from the stream's position to its end. The stream stays open.</param>
    /// <param name="cancellationToken">Cancels the reading.</param>
    /// <returns>The description of the backup.</returns>
    /// <exception cref="StoreBackupException">The backup is damaged or truncated, or has a newer format.</exception>
    public static async Task<StoreBackup> VerifyAsync(Stream source, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(source);
        using var reader = new BackupReader(source, copy: null, cancellationToken);
        return await reader.ReadAsync().ConfigureAwait(false);
    }
}
