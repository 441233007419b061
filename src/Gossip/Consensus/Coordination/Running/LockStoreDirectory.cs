using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Coordination;

/// <summary>The place where this node keeps its votes on the lock store: a folder inside the table's data directory, or memory.</summary>
internal sealed class LockStoreDirectory(INodeContext node, RegisterSettings settings, Guid tableReplicaId, CoordinationFormat format, SeededRandom random)
{
    private const string Name = OutdatedMark.LockStoreFolder;

    /// <summary>The name of a marker file next to the folder. If the folder is deleted, the marker still shows that it once existed.</summary>
    private const string MarkerFileName = "coordination.created";

    public bool Exists => settings.DataDirectory is { } directory && Directory.Exists(Path.Combine(directory, Name));

    /// <summary>Writes the entries of a state as a backup.</summary>
    public static Task ExportAsync(CoordinationState state, string path, DateTimeOffset now) => BackupFiles.ReplaceAsync(path, async file =>
    {
        using var writer = new BackupWriter(file, CancellationToken.None) { IsSynchronous = true }; // voting waits for this, and must not need the thread pool
        StorePage[] pages = [new(state.Version, state.Clock, [.. state.List("")])];
        return await writer.WriteAsync(pages.ToAsyncEnumerable(), prefix: "", now).ConfigureAwait(false);
    });

    /// <summary>
    /// Opens the acceptor's storage. The first time, it reuses the node's replica id for the table, because the hidden table row names the first voters by
    /// that id. Re-created storage needs a new id, because it has lost the promises that were made under the first one.
    /// </summary>
    public async Task<IAcceptorStorage> OpenAsync(CancellationToken cancellationToken)
    {
        if (settings.DataDirectory is not { } directory)
        {
            return new MemoryStorage(tableReplicaId);
        }

        var isFirst = !File.Exists(Path.Combine(directory, MarkerFileName));
        var storage = await settings.OpenStorageAsync(
            node,
            NodeCoordination.Role,
            Path.Combine(directory, Name),
            isFirst ? tableReplicaId : random.NextGuid(),
            random.NextGuid(),
            format,
            cancellationToken).ConfigureAwait(false);
        if (isFirst)
        {
            try
            {
                DurableFile.Write(directory, MarkerFileName);
            }
            catch
            {
                await storage.DisposeAsync().ConfigureAwait(false);
                throw;
            }
        }

        return storage;
    }
}
