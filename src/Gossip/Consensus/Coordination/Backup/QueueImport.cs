using System.Globalization;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>Imports the entries of queues. They are appended again, in the order of their places, because a running reader never looks back.</summary>
internal sealed class QueueImport(StoreQueues queues)
{
    /// <summary>The entries that the store lacks. A <see cref="RequeuedEntry"/> comes after its original in a backup, and replaces it.</summary>
    private readonly Dictionary<(string Queue, long Place), byte[]> _missing = [];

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

    /// <summary>Keeps an entry that the store lacks. The plan refuses a backlog beyond the limit, so that bounds the memory.</summary>
    public void Plan(BackupEntry entry)
    {
        Bytes += entry.Size;
        if (Bytes <= CoordinationLimits.MaxBacklogBytes)
        {
            var version = long.Parse(entry.Key.AsSpan(^QueueRules.Digits..), NumberStyles.HexNumber, CultureInfo.InvariantCulture);
            var copy = RequeuedEntry.Of(entry.ToStored() with { Version = version });
            _missing[(QueueRules.QueueOf(entry.Key)!, copy.Place)] = copy.Value.ToArray();
        }
    }

    public async Task AppendAsync(CancellationToken cancellationToken)
    {
        var values = _missing.OrderBy(static each => each.Key.Place).Select(static each => new QueuedValue(each.Key.Queue, each.Value));
        foreach (var part in StoreQueues.Split(values))
        {
            await queues.AppendAsync(new(part, CoordinationLimits.MaxBacklogBytes), cancellationToken).ConfigureAwait(false);
        }
    }
}

/// <summary>The fields of a <see cref="StoredEntry"/> that a backup keeps among its newer ones.</summary>
[WireMessage(KeepsUnknown = true)]
internal sealed partial record QueueFields([Field(7, Max = CoordinationLimits.MaxNumber)] long QueuedAt)
{
    public ReadOnlyMemory<byte> Unknown { get; init; }
}
