using Gossip.Primitives;

namespace Orleans.Streaming.Gossip;

/// <summary>Where an entry stands in the store.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Version">Its version.</param>
internal readonly record struct EntryKey(string Key, long Version);

/// <summary>An entry of a partition, from its read until all its batches are confirmed. A copy takes the place of its original.</summary>
internal sealed class PendingEntry
{
    public PendingEntry(int partition, EntryKey stored, long place, StoredBatch[] batches)
    {
        Partition = partition;
        Stored = stored;
        Place = place;
        Batches = new PendingBatch[batches.Length];
        var index = 0;
        for (var i = 0; i < batches.Length; i++)
        {
            index = Math.Max(index, batches[i].Index);
            Batches[i] = new PendingBatch(this, batches[i], index);
            index += batches[i].Count;
        }

        Unconfirmed = batches.Length;
        ExtraNames = batches.Sum(static batch => CompactionRule.CountExtra(batch.Waiting?.Length ?? 0));
    }

    public int Partition { get; }

    /// <summary>The original, or its latest copy.</summary>
    public EntryKey Stored { get; set; }

    /// <summary>The version of the original. It orders the entry, and begins the tokens of its events.</summary>
    public long Place { get; }

    public DateTimeOffset PublishedAt { get; init; }

    public Instant ReadAt { get; set; }

    /// <summary>The batches, without those that were confirmed before the last copy.</summary>
    public PendingBatch[] Batches { get; set; }

    /// <summary>The sum of the batches' <see cref="PendingBatch.Unconfirmed"/>.</summary>
    public int Unconfirmed { get; set; }

    /// <summary>Since when the store has deliveries of it that are no longer owed. A crash would repeat them.</summary>
    public Instant OutdatedSince { get; set; } = Instant.Never;

    /// <summary>Whether a copy is on its way. The engine keeps the entry until it has read that, and would otherwise take it for a new one.</summary>
    public bool IsBeingCopied { get; set; }

    /// <summary>Whether the next copy that is read is taken for the one on its way.</summary>
    public bool ExpectsCopy { get; set; }

    /// <summary>Its part of <see cref="CompactionRule.ExtraNames"/>.</summary>
    public long ExtraNames { get; set; }

    /// <summary>Whether the entry has left the store, or its partition this silo.</summary>
    public bool IsDropped { get; set; }
}

/// <summary>A batch of a <see cref="PendingEntry"/>.</summary>
/// <param name="entry">Its entry.</param>
/// <param name="stored">The events.</param>
/// <param name="index">The number of events before it in the original entry.</param>
internal sealed class PendingBatch(PendingEntry entry, StoredBatch stored, int index)
{
    public PendingEntry Entry => entry;

    public StoredBatch Stored => stored;

    public int Index => index;

    public bool IsAddressed { get; set; }

    /// <summary>The number of subscribers that owe a confirmation, or 1 while they are not known.</summary>
    public int Unconfirmed { get; set; } = 1;
}

/// <summary>A batch that waits for a subscriber.</summary>
/// <param name="Batch">The batch.</param>
/// <param name="Skipped">The number of its first events that an operator has removed for that subscriber.</param>
internal readonly record struct UndeliveredBatch(PendingBatch Batch, int Skipped = 0)
{
    public int Events => Batch.Stored.Count - Skipped;

    /// <summary>The token of its first event, as text.</summary>
    public string First => TokenAt(Skipped);

    public string TokenAt(int index) => FormattableString.Invariant($"{Batch.Entry.Place}.{Batch.Index + index}");
}
