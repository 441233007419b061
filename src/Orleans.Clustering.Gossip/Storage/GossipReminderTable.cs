using Gossip;

namespace Orleans.Clustering.Gossip;

/// <summary>Stores Orleans' reminders in the cluster's key-value store, one entry per reminder. An entry's version serves as the etag.</summary>
internal sealed class GossipReminderTable(SiloStore store) : IReminderTable
{
    /// <summary>Orleans calls this before it lists the silo. If the voters find each other by those rows, <see cref="StoreStart"/> waits instead.</summary>
    public Task StartAsync(CancellationToken cancellationToken = default) =>
        store.CanBeFound ? store.WaitUntilReadableAsync(store.InitializationTimeout, cancellationToken) : Task.CompletedTask;

    public Task<ReminderTableData> ReadRows(GrainId grainId) => ReadRows(grainId, CancellationToken.None);

    public Task<ReminderTableData> ReadRows(uint begin, uint end) => ReadRows(begin, end, CancellationToken.None);

    public Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName) => ReadRow(grainId, reminderName, CancellationToken.None);

    public Task<string?> UpsertRow(ReminderEntry entry) => UpsertRow(entry, CancellationToken.None);

    public Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag) => RemoveRow(grainId, reminderName, eTag, CancellationToken.None);

    public Task TestOnlyClearTable() => TestOnlyClearTable(CancellationToken.None);

    public async Task<ReminderTableData> ReadRows(GrainId grainId, CancellationToken cancellationToken) =>
        new((await ListAsync(ReminderRow.PrefixOf(grainId), cancellationToken).ConfigureAwait(false)).Where(reminder => reminder.GrainId == grainId));

    public async Task<ReminderTableData> ReadRows(uint begin, uint end, CancellationToken cancellationToken) =>
        new(await TranslateErrorsAsync(ListWhenAvailableAsync(begin, end, cancellationToken)).ConfigureAwait(false));

    public async Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName, CancellationToken cancellationToken) =>
        await TranslateErrorsAsync(store.Entries.GetAsync(ReminderRow.KeyOf(grainId, reminderName), cancellationToken)).ConfigureAwait(false) is { } entry
            && ReminderRow.TryRead(entry, out var reminder) ? reminder : null;

    /// <summary>Writes a reminder regardless of its etag, as Orleans' own reminder tables do.</summary>
    public async Task<string?> UpsertRow(ReminderEntry entry, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(entry);
        ReminderRow.CheckLength(entry.GrainId, entry.ReminderName);
        var written = await TranslateErrorsAsync(
            store.Entries.SetAsync(
                ReminderRow.KeyOf(entry.GrainId, entry.ReminderName), MessagePayload.FromText(ReminderRow.ValueOf(entry)), options: null, cancellationToken))
            .ConfigureAwait(false);
        return SiloStore.EtagOf(written!.Version);
    }

    public async Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag, CancellationToken cancellationToken) =>
        SiloStore.VersionOf(eTag) is { } version
            && await TranslateErrorsAsync(store.Entries.DeleteAsync(ReminderRow.KeyOf(grainId, reminderName), version, cancellationToken))
                .ConfigureAwait(false);

    public async Task TestOnlyClearTable(CancellationToken cancellationToken)
    {
        foreach (var batch in (await store.Entries.ListAsync(ReminderRow.KeyPrefix, cancellationToken).ConfigureAwait(false)).Chunk(StoreTransaction.MaxCount))
        {
            await store.Entries.CommitAsync(changes => Array.ForEach(batch, entry => changes.Delete(entry.Key)), cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Reads all reminders for a copy. A person waits for the result, so a read is not repeated.</summary>
    public async Task<IList<ReminderEntry>> ReadAllAsync(CancellationToken cancellationToken)
    {
        if (store.IsFoundThroughOrleans)
        {
            await StartAsync(cancellationToken).ConfigureAwait(false); // this silo may have started before the voters
        }

        return await TranslateErrorsAsync(ListAsync(0, 0, cancellationToken)).ConfigureAwait(false);
    }

    private static IEnumerable<ReminderEntry> Parse(IEnumerable<StoreEntry> entries) =>
        entries.Select(static entry => ReminderRow.TryRead(entry, out var reminder) ? reminder : null).OfType<ReminderEntry>();

    private async Task<IEnumerable<ReminderEntry>> ListAsync(string prefix, CancellationToken cancellationToken) =>
        Parse(await TranslateErrorsAsync(store.Entries.ListAsync(prefix, cancellationToken)).ConfigureAwait(false));

    /// <summary>
    /// Waits for the store if it does not answer. Orleans repeats a silo's first read only after 30 s, and takes no new reminder meanwhile. It repeats a
    /// later one after minutes.
    /// </summary>
    private async Task<List<ReminderEntry>> ListWhenAvailableAsync(uint begin, uint end, CancellationToken cancellationToken)
    {
        try
        {
            return await ListAsync(begin, end, cancellationToken).ConfigureAwait(false);
        }
        catch (CoordinationUnavailableException)
        {
            return await store.ReadWhenAvailableAsync(token => ListAsync(begin, end, token), store.InitializationTimeout, cancellationToken)
                .ConfigureAwait(false);
        }
    }

    private async Task<List<ReminderEntry>> ListAsync(uint begin, uint end, CancellationToken cancellationToken)
    {
        List<ReminderEntry> reminders = [];
        foreach (var (from, until) in ReminderRow.KeysOf(begin, end))
        {
            await foreach (var entry in store.Entries.EnumerateRangeAsync(ReminderRow.KeyPrefix, from, until, cancellationToken).ConfigureAwait(false))
            {
                if (ReminderRow.TryRead(entry, out var reminder))
                {
                    reminders.Add(reminder);
                }
            }
        }

        return reminders;
    }

    /// <summary>Converts store errors to Orleans' <c>ReminderException</c>, which grains catch whatever the provider is.</summary>
    private static async Task<T> TranslateErrorsAsync<T>(Task<T> call)
    {
        try
        {
            return await call.ConfigureAwait(false);
        }
        catch (Exception e) when (e is GossipException or GossipClusteringException)
        {
            throw new ReminderException($"Could not read or write the reminders in the gossip store. {e.Message}");
        }
    }
}
