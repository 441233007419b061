using Gossip;

namespace Orleans.Clustering.Gossip;

/// <summary>Stores Orleans' reminders in the cluster's key-value store, one entry per reminder. An entry's version serves as the etag.</summary>
internal sealed class GossipReminderTable(SiloStore store) : IReminderTable
{
    public Task StartAsync(CancellationToken cancellationToken = default) => store.WaitUntilReadableAsync(cancellationToken);

    public async Task<ReminderTableData> ReadRows(GrainId grainId) =>
        new((await ListAsync(ReminderRow.PrefixOf(grainId)).ConfigureAwait(false)).Where(reminder => reminder.GrainId == grainId));

    /// <summary>Lists one prefix after the other, because Orleans already asks for all of a silo's ranges at once.</summary>
    public async Task<ReminderTableData> ReadRows(uint begin, uint end)
    {
        List<ReminderEntry> reminders = [];
        foreach (var prefix in ReminderRow.PrefixesOf(begin, end))
        {
            reminders.AddRange(
                (await ListAsync(prefix).ConfigureAwait(false)).Where(reminder => ReminderRow.IsBetween(reminder.GrainId.GetUniformHashCode(), begin, end)));
        }

        return new(reminders);
    }

    public async Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName) =>
        await TranslateErrorsAsync(store.Entries.GetAsync(ReminderRow.KeyOf(grainId, reminderName))).ConfigureAwait(false) is { } entry
            && ReminderRow.TryRead(entry, out var reminder) ? reminder : null;

    /// <summary>Writes a reminder regardless of its etag, as Orleans' own reminder tables do.</summary>
    public async Task<string?> UpsertRow(ReminderEntry entry)
    {
        ArgumentNullException.ThrowIfNull(entry);
        var written = await TranslateErrorsAsync(
            store.Entries.SetAsync(
                ReminderRow.KeyOf(entry.GrainId, entry.ReminderName), MessagePayload.FromText(ReminderRow.ValueOf(entry)))).ConfigureAwait(false);
        return SiloStore.EtagOf(written!.Version);
    }

    public async Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag) =>
        SiloStore.VersionOf(eTag) is { } version
            && await TranslateErrorsAsync(store.Entries.DeleteAsync(ReminderRow.KeyOf(grainId, reminderName), version)).ConfigureAwait(false);

    public async Task TestOnlyClearTable()
    {
        foreach (var batch in (await store.Entries.ListAsync(ReminderRow.KeyPrefix).ConfigureAwait(false)).Chunk(StoreTransaction.MaxCount))
        {
            await store.Entries.CommitAsync(changes => Array.ForEach(batch, entry => changes.Delete(entry.Key))).ConfigureAwait(false);
        }
    }

    private async Task<IEnumerable<ReminderEntry>> ListAsync(string prefix) =>
        (await TranslateErrorsAsync(store.Entries.ListAsync(prefix)).ConfigureAwait(false))
            .Select(static entry => ReminderRow.TryRead(entry, out var reminder) ? reminder : null)
            .OfType<ReminderEntry>();

    /// <summary>Converts store errors to Orleans' <c>ReminderException</c>, which grains catch whatever the provider is.</summary>
    private static async Task<T> TranslateErrorsAsync<T>(Task<T> call)
    {
        try
        {
            return await call.ConfigureAwait(false);
        }
        catch (GossipException e)
        {
            throw new ReminderException($"The reminders of the gossip cluster could not be read or written. {e.Message}");
        }
    }
}
