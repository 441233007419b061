using System.Collections.Immutable;

namespace Gossip.Coordination;

/// <summary>
/// Imports the entries of queues. They are appended anew, one block after the other, because a running reader never looks behind its position.
/// </summary>
internal sealed class QueueImport(StoreQueues queues)
{
    /// <summary>The entries that the store still has.</summary>
    private readonly HashSet<string> _present = new(StringComparer.Ordinal);

    /// <summary>The size of the entries that will be appended.</summary>
    public long Bytes { get; private set; }

    public static bool Concerns(BackupEntry entry) => QueueRules.QueueOf(entry.Key) is not null && entry.Kind == PayloadKind.Bytes;

    public void Plan(BackupEntry entry, bool isPresent)
    {
        if (isPresent)
        {
            _present.Add(entry.Key);
        }
        else
        {
            Bytes += entry.Size;
        }
    }

    public async ValueTask AppendAsync(ImmutableArray<BackupEntry> block, CancellationToken cancellationToken)
    {
        var missing = block.Where(entry => Concerns(entry) && !_present.Contains(entry.Key));
        ImmutableArray<QueuedValue> values = [.. missing.Select(static entry => new QueuedValue(QueueRules.QueueOf(entry.Key)!, entry.Value))];
        if (!values.IsEmpty)
        {
            await queues.AppendAsync(values, CoordinationLimits.MaxBacklogBytes, cancellationToken).ConfigureAwait(false);
        }
    }
}
