using Gossip.Paxos;
using Gossip.Runtime;

namespace Gossip.PaxosHost;

/// <summary>
/// Saves this node's copy of a register to a file before its storage moves on to a successor. The copy can be newer than the one that the successor started
/// from. A successor does not name its source, so every copy is saved.
/// </summary>
internal sealed class SupersededCopies(INodeContext node, RegisterRole role, DiskStorage storage)
{
    private readonly string _directory = storage.Path;
    private RegisterValue? _copy = storage.Recovered?.CreateCheckpoint().Copy;

    /// <summary>Must complete before the storage writes a state.</summary>
    /// <exception cref="TableStoreException">The file cannot be written.</exception>
    public async Task SaveBeforeAsync(CheckpointRecord next)
    {
        if (_copy is { } copy && !next.HistoryId.IsNone && next.HistoryId.Incarnation != copy.HistoryId.Incarnation)
        {
            await SaveAsync(copy).ConfigureAwait(false);
        }

        _copy = next.Copy;
    }

    private async Task SaveAsync(RegisterValue copy)
    {
        var file = Path.Combine(_directory, $"superseded-{copy.HistoryId.Incarnation:N}{role.Export.Extension}");
        try
        {
            if (!File.Exists(file))
            {
                await role.Export.WriteAsync(copy.State, file, node.TimeProvider.GetUtcNow()).ConfigureAwait(false);
                PaxosLog.CopySetAside(node.Logger, role.Name, file);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw StorageErrors.Unwritable(_directory, e);
        }
    }
}

/// <summary>Writes the state of a register in a form that an operator can use.</summary>
/// <param name="Extension">The end of the file's name.</param>
/// <param name="WriteAsync">
/// Writes a state to a path, at a time. The file is durable and whole, or does not exist. It must complete on the calling thread, because votes wait for it,
/// and must not depend on the thread pool.
/// </param>
internal sealed record RegisterExport(string Extension, Func<IRegisterState, string, DateTimeOffset, Task> WriteAsync);
