namespace Gossip.Hosting;

/// <summary>Looks up the node's table for each call. A host creates its services before it starts the node, and the table exists only afterwards.</summary>
internal sealed class LazyTableClient(GossipNode node) : ITableClient
{
    public Task<TableSnapshot> ReadAllAsync(CancellationToken cancellationToken) => node.Table.ReadAllAsync(cancellationToken);

    public Task<TableSnapshot> ReadRowAsync(string key, CancellationToken cancellationToken) => node.Table.ReadRowAsync(key, cancellationToken);

    public Task<bool> InsertRowAsync(string key, ReadOnlyMemory<byte> value, TableVersion version, bool isTerminal, CancellationToken cancellationToken) =>
        node.Table.InsertRowAsync(key, value, version, isTerminal, cancellationToken);

    public Task<bool> UpdateRowAsync(
        string key, ReadOnlyMemory<byte> value, string rowEtag, TableVersion version, bool isTerminal, CancellationToken cancellationToken) =>
        node.Table.UpdateRowAsync(key, value, rowEtag, version, isTerminal, cancellationToken);

    public Task<TableSwap> SwapRowAsync(string key, ReadOnlyMemory<byte> value, TableSnapshot seen, bool isTerminal, CancellationToken cancellationToken) =>
        node.Table.SwapRowAsync(key, value, seen, isTerminal, cancellationToken);

    public Task HeartbeatAsync(string key, DateTimeOffset time, CancellationToken cancellationToken) => node.Table.HeartbeatAsync(key, time, cancellationToken);

    public Task<bool> CleanupDefunctAsync(
        DateTimeOffset before, Func<TableRow, DateTimeOffset?>? lastSign, TableCleanupScope scope, CancellationToken cancellationToken) =>
        node.Table.CleanupDefunctAsync(before, lastSign, scope, cancellationToken);

    public Task DeleteAllAsync(CancellationToken cancellationToken) => node.Table.DeleteAllAsync(cancellationToken);

    public IAsyncEnumerable<int> WatchAsync(CancellationToken cancellationToken) => node.Table.WatchAsync(cancellationToken);

    public Task<IAsyncDisposable> TakeTurnAsync(CancellationToken cancellationToken) => node.Table.TakeTurnAsync(cancellationToken);
}
