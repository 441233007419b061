namespace Orleans.Clustering.Gossip;

/// <summary>Passes Orleans' calls to the table that the cluster already runs on.</summary>
internal sealed class InheritedTable(TableFinder finder) : IMembershipTable
{
    private readonly Lazy<Task<IMembershipTable>> _opening = new(finder.OpenAsync);

    public Task InitializeMembershipTable(bool tryInitTableVersion) => _opening.Value;

    public Task<MembershipTableData> ReadAll() => CallAsync(static table => table.ReadAll());

    public Task<MembershipTableData> ReadRow(SiloAddress key) => CallAsync(table => table.ReadRow(key));

    public Task<bool> InsertRow(MembershipEntry entry, TableVersion tableVersion) => CallAsync(table => table.InsertRow(entry, tableVersion));

    public Task<bool> UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) =>
        CallAsync(table => table.UpdateRow(entry, etag, tableVersion));

    public Task UpdateIAmAlive(MembershipEntry entry) => CallAsync(table => table.UpdateIAmAlive(entry));

    public Task CleanupDefunctSiloEntries(DateTimeOffset beforeDate) => CallAsync(table => table.CleanupDefunctSiloEntries(beforeDate));

    public Task DeleteMembershipTableEntries(string clusterId) => CallAsync(table => table.DeleteMembershipTableEntries(clusterId));

    private async Task<T> CallAsync<T>(Func<IMembershipTable, Task<T>> call)
    {
        var table = await _opening.Value.ConfigureAwait(false);
        return await call(table).ConfigureAwait(false);
    }

    private async Task CallAsync(Func<IMembershipTable, Task> call)
    {
        var table = await _opening.Value.ConfigureAwait(false);
        await call(table).ConfigureAwait(false);
    }
}
