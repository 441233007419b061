using System.Security.Cryptography;
using Gossip.Paxos;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>Writes a snapshot of the store as a backup, while its pages arrive.</summary>
internal sealed class BackupWriter(Stream destination, CancellationToken cancellationToken) : IDisposable
{
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly List<BackupEntry> _block = [];
    private int _blockBytes;
    private long _frames;

    /// <summary>Whether to write on the calling thread. A file's asynchronous writes need the thread pool.</summary>
    public bool IsSynchronous { get; init; }

    /// <summary>Writes the whole backup. The checksum comes last, so no reader accepts the output of an export that failed midway.</summary>
    public async Task<StoreBackup> WriteAsync(IAsyncEnumerable<StorePage> pages, string prefix, DateTimeOffset now)
    {
        var time = Math.Max(0, now.ToUnixTimeMilliseconds());
        var version = 0L;
        var count = 0;
        var size = 0L;
        await foreach (var page in pages.ConfigureAwait(false))
        {
            if (_frames == 0)
            {
                version = page.Version;
                await WriteBytesAsync(BackupFormat.Signature.ToArray()).ConfigureAwait(false);
                await WriteFrameAsync(new BackupHeader(BackupFormat.Number, version, time, prefix), BackupHeader.Write).ConfigureAwait(false);
            }

            foreach (var stored in page.Entries.Where(OutlivesItsWriter))
            {
                var entry = new BackupEntry(stored.Key, stored.Kind, stored.Value, GetTimeToLive(stored, page.Clock), QueueImport.NewerFieldsOf(stored));
                var entrySize = entry.Size;
                if (_block.Count == CoordinationLimits.MaxEdits || _blockBytes + entrySize > BackupFormat.BlockBytes)
                {
                    await WriteBlockAsync().ConfigureAwait(false);
                }

                _block.Add(entry);
                _blockBytes += entrySize;
                count++;
                size += entrySize;
            }
        }

        await WriteBlockAsync().ConfigureAwait(false);
        await WriteFrameAsync(new BackupBlock([], _hash.GetCurrentHash()), BackupBlock.Write).ConfigureAwait(false);
        await destination.FlushAsync(cancellationToken).ConfigureAwait(false);
        return new StoreBackup(version, DateTimeOffset.FromUnixTimeMilliseconds(time), prefix, count, size);
    }

    public void Dispose() => _hash.Dispose();

    /// <summary>A restored lease of Orleans would have no holder, and could replace the lease of a running silo with a shorter one.</summary>
    private static bool OutlivesItsWriter(StoredEntry entry) => entry.BoundTo == 0 && ShareKinds.Of(entry) != ShareKind.Leases;

    /// <summary>The committed clock lags behind, so the time is never too short. An entry that is due keeps one tick, because zero means no expiry.</summary>
    private static TimeSpan GetTimeToLive(StoredEntry entry, TimeSpan clock) =>
        entry.Expires > TimeSpan.Zero ? TimeSpan.FromTicks(Math.Clamp((entry.Expires - clock).Ticks, 1, GossipStore.MaxTimeToLive.Ticks)) : TimeSpan.Zero;

    private async ValueTask WriteBlockAsync()
    {
        if (_block.Count > 0)
        {
            await WriteFrameAsync(new BackupBlock([.. _block]), BackupBlock.Write).ConfigureAwait(false);
            _block.Clear();
            _blockBytes = 0;
        }
    }

    private ValueTask WriteFrameAsync<T>(T message, WireBody<T> write) =>
        WriteBytesAsync(LogFrame.Encode(_frames++, WireEncoding.Encode(message, write)));

    private ValueTask WriteBytesAsync(byte[] bytes)
    {
        _hash.AppendData(bytes);
        if (!IsSynchronous)
        {
            return destination.WriteAsync(bytes, cancellationToken);
        }

        destination.Write(bytes);
        return ValueTask.CompletedTask;
    }
}
