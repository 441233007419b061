namespace Orleans.Streaming.Gossip;

/// <summary>An entry of a partition, from its read until all its batches are confirmed.</summary>
internal sealed class PendingEntry
{
    public PendingEntry(int partition, string key, long version, StoredBatch[] batches)
    {
        Partition = partition;
        Key = key;
        Version = version;
        Batches = new PendingBatch[batches.Length];
        var index = 0;
        for (var i = 0; i < batches.Length; i++)
        {
            Batches[i] = new PendingBatch(this, batches[i], index);
            index += batches[i].Count;
        }

        Unconfirmed = batches.Length;
    }

    public int Partition { get; }

    public string Key { get; }

    public long Version { get; }

    public PendingBatch[] Batches { get; }

    /// <summary>The number of batches without subscribers yet, plus the number of deliveries that are owed.</summary>
    public int Unconfirmed { get; set; }

    /// <summary>Whether the entry has left the store, or its partition this silo.</summary>
    public bool IsDropped { get; set; }
}

/// <summary>A batch of a <see cref="PendingEntry"/>.</summary>
/// <param name="entry">Its entry.</param>
/// <param name="stored">The events.</param>
/// <param name="index">The number of the entry's events before it.</param>
internal sealed class PendingBatch(PendingEntry entry, StoredBatch stored, int index)
{
    public PendingEntry Entry => entry;

    public StoredBatch Stored => stored;

    public int Index => index;
}
