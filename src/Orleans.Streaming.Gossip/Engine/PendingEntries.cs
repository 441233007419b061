using Gossip.Primitives;

namespace Orleans.Streaming.Gossip;

/// <summary>What still waits of an entry.</summary>
internal sealed record UndeliveredRemainder(PendingEntry Entry, StoredBatch[] Batches);

/// <summary>Counts the confirmations of each entry, and decides when it leaves the store, or is replaced by a smaller copy. Pure (no I/O or clocks).</summary>
/// <remarks>An entry is removed for its copy only when that copy has been read from the store. So no failure and no second reader can lose both.</remarks>
/// <param name="remove">Removes a key from the store.</param>
internal sealed class PendingEntries(Action<string> remove)
{
    private readonly Dictionary<(int Partition, long Place), PendingEntry> _entries = [];

    public IReadOnlyCollection<PendingEntry> All => _entries.Values;

    /// <summary>Takes the entries of one read, in the order of their versions. Returns the unknown ones, in the order of their places.</summary>
    public List<PendingEntry> Add(Instant now, IEnumerable<PendingEntry> read)
    {
        List<PendingEntry> added = [];
        foreach (var copies in read.GroupBy(static entry => entry.Place).OrderBy(static copies => copies.Key))
        {
            var latest = copies.Last();
            foreach (var replaced in copies.SkipLast(1))
            {
                remove(replaced.Stored.Key);
            }

            if (_entries.TryGetValue((latest.Partition, latest.Place), out var known))
            {
                remove(known.Stored.Key);
                known.Stored = latest.Stored;
                if (!known.ExpectsCopy || copies.Skip(1).Any())
                {
                    MarkOutdated(now, known); // another reader's copy may have what was confirmed here
                }

                known.ExpectsCopy = false;
                continue;
            }

            latest.ReadAt = now;
            _entries.Add((latest.Partition, latest.Place), latest);
            added.Add(latest);
            RemoveIfConfirmed(latest);
        }

        return added;
    }

    public List<PendingEntry> Drop(Func<PendingEntry, bool> isGone)
    {
        var dropped = _entries.Values.Where(isGone).ToList();
        foreach (var entry in dropped)
        {
            entry.IsDropped = true;
            _entries.Remove((entry.Partition, entry.Place));
        }

        return dropped;
    }

    /// <summary>Records how many subscribers a batch has got.</summary>
    public void OnAddressed(Instant now, PendingBatch batch, int subscribers)
    {
        batch.IsAddressed = true;
        if (subscribers == 0)
        {
            OnSettled(now, batch);
            return;
        }

        batch.Unconfirmed = subscribers;
        batch.Entry.Unconfirmed += subscribers - 1;
    }

    /// <summary>Records that a batch may wait for long. Until the store names its subscribers, the next reader would also give it to later ones.</summary>
    public static void OnStuck(Instant now, PendingBatch batch)
    {
        if (batch.Stored.Waiting is null)
        {
            MarkOutdated(now, batch.Entry);
        }
    }

    /// <summary>Records that one delivery of a batch is no longer owed.</summary>
    public void OnSettled(Instant now, PendingBatch batch)
    {
        batch.Unconfirmed--;
        batch.Entry.Unconfirmed--;
        MarkOutdated(now, batch.Entry);
        RemoveIfConfirmed(batch.Entry);
    }

    public static void MarkOutdated(Instant now, PendingEntry entry) => entry.OutdatedSince = Instant.Min(entry.OutdatedSince, now);

    /// <summary>Describes what is left of the entries that are due. The caller stores that, and calls <see cref="OnCopied"/>.</summary>
    public List<UndeliveredRemainder> BeginCopies(int partition, Instant now, CompactionRule rule, IReadOnlyDictionary<StreamId, StreamState> streams)
    {
        var due = ChooseDue(partition, now, rule);
        Dictionary<PendingBatch, List<WaitingSubscriber>> waiting = [];
        foreach (var entry in due)
        {
            entry.IsBeingCopied = true;
            entry.ExpectsCopy = true;
            entry.OutdatedSince = Instant.Never;
            entry.Batches = Array.FindAll(entry.Batches, static batch => batch.Unconfirmed > 0);
            Array.ForEach(entry.Batches, batch => waiting.Add(batch, []));
        }

        var queues = waiting.Keys.Select(static batch => batch.Stored.Stream).Distinct().SelectMany(id => streams[id].Queues.Values);
        foreach (var queue in queues)
        {
            foreach (var undelivered in queue.Batches)
            {
                waiting.GetValueOrDefault(undelivered.Batch)?.Add(new(queue.Subscriber.Id, undelivered.Skipped));
            }
        }

        return due.ConvertAll(entry => new UndeliveredRemainder(entry, Array.ConvertAll(entry.Batches, Describe)));

        StoredBatch Describe(PendingBatch batch) =>
            batch.Stored with { Index = batch.Index, Waiting = batch.IsAddressed ? [.. waiting[batch]] : batch.Stored.Waiting };
    }

    /// <summary>Call it when a copy has been read, or when its write has failed.</summary>
    public void OnCopied(Instant now, PendingEntry entry, bool isStored)
    {
        entry.IsBeingCopied = false;
        entry.ExpectsCopy = false;
        if (!isStored)
        {
            MarkOutdated(now, entry);
        }

        RemoveIfConfirmed(entry);
    }

    private List<PendingEntry> ChooseDue(int partition, Instant now, CompactionRule rule)
    {
        var entries = _entries.Values.Where(entry => entry.Partition == partition).ToList();
        var spare = rule.ExtraNames - entries.Sum(static entry => entry.ExtraNames);
        List<PendingEntry> due = [];
        foreach (var entry in entries.Where(entry => entry.OutdatedSince <= now - rule.After && !entry.IsBeingCopied))
        {
            var names = entry.Batches.Sum(static batch => CompactionRule.CountExtra(batch.Unconfirmed));
            var growth = names - entry.ExtraNames;
            if (growth <= Math.Max(spare, 0))
            {
                spare -= growth;
                entry.ExtraNames = names;
                due.Add(entry);
            }
        }

        return due;
    }

    private void RemoveIfConfirmed(PendingEntry entry)
    {
        if (entry is { Unconfirmed: 0, IsBeingCopied: false, IsDropped: false })
        {
            _entries.Remove((entry.Partition, entry.Place));
            remove(entry.Stored.Key);
        }
    }
}
