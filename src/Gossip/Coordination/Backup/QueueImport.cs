using System.Collections.Immutable;
using Gossip.Wire;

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

    /// <summary>Adds the time of a queued entry to its newer fields. A release without queues then refuses the backup, and strands no event.</summary>
    public static ReadOnlyMemory<byte> NewerFieldsOf(StoredEntry entry) =>
        entry.IsQueued ? WireEncoding.Encode(new QueueFields(entry.QueuedAt) { Unknown = entry.Unknown }, QueueFields.Write) : entry.Unknown;

    public static bool Concerns(BackupEntry entry) => QueueRules.QueueOf(entry.Key) is not null
        && QueueFields.TryRead(entry.NewerFields.Span, out var fields) && fields is { QueuedAt: > 0, Unknown.IsEmpty: true };

    /// <summary>Throws if the store cannot have queues yet.</summary>
    public Task PrepareAsync(CancellationToken cancellationToken) =>
        Bytes > 0 ? queues.AppendAsync(new([], CoordinationLimits.MaxBacklogBytes), cancellationToken) : Task.CompletedTask;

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
            await queues.AppendAsync(new(values, CoordinationLimits.MaxBacklogBytes), cancellationToken).ConfigureAwait(false);
        }
    }
}

/// <summary>The fields of a <see cref="StoredEntry"/> that a backup keeps among its newer ones.</summary>
[WireMessage(KeepsUnknown = true)]
internal sealed partial record QueueFields([Field(7, Max = CoordinationLimits.MaxNumber)] long QueuedAt)
{
    public ReadOnlyMemory<byte> Unknown { get; init; }
}
