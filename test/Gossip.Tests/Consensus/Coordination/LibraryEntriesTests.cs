using Gossip.Hosting;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Caching.Distributed;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>The application's store neither shows nor changes the library's own entries.</summary>
[Real]
public sealed class LibraryEntriesTests : IAsyncLifetime
{
    private const string State = "orleans/state/Default/cart";

    private readonly LocalCluster _cluster = new();
    private GossipStore _store = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _store = (await _cluster.AddAsync(new GossipOptions { Table = new() { Founding = TableFounding.Single, AcceptLoss = true } })).Store;
        await _store.Unrestricted.SetAsync(State, "tea", Token);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData(State)]
    [InlineData("orleans/reminders/x")]
    [InlineData("orleans/streams/x")]
    [InlineData("data-protection/key")]
    [InlineData("schedule-owners/nightly")]
    public async Task Each_call_with_a_reserved_key_throws_and_changes_nothing(string key)
    {
        Func<Task>[] calls =
        [
            () => _store.GetAsync(key, Token), () => _store.SetAsync(key, "x", Token), () => _store.DeleteAsync(key, Token),
            () => _store.IncrementAsync(key, Token), () => _store.CommitAsync(changes => changes.Set("own", 1).Delete(key), Token),
            () => _store.CommitAsync(changes => changes.IfExists(key).Set("own", 1), Token),
        ];

        await Assert.AllAsync(
            calls, static async call => Assert.Contains("is reserved", (await Assert.ThrowsAsync<ArgumentException>(call)).Message, StringComparison.Ordinal));
        Assert.Equal([State], (await _store.Unrestricted.ListAsync("", Token)).Select(static entry => entry.Key));
    }

    [Fact]
    public async Task Lists_and_watches_have_only_the_entries_of_the_application_also_under_a_shared_prefix()
    {
        var cache = new StoreCache(_store.Unrestricted, TimeProvider.System);
        await cache.SetAsync("session", [1], Token);
        await _store.SetAsync("orleans/theme", "dark", Token);
        await using var changes = _store.WatchAsync("", Token).GetAsyncEnumerator(Token);
        Assert.Equal("orleans/theme", await NextAsync());

        await _store.Unrestricted.SetAsync(State, "milk", Token);
        await cache.RemoveAsync("session", Token);
        await cache.SetAsync("other", [1], Token);
        await _store.SetAsync("cache/own", "kept", Token);
        Assert.Equal("cache/own", await NextAsync());

        Assert.Equal(["cache/own", "orleans/theme"], (await _store.ListAsync("", Token)).Select(static entry => entry.Key));
        Assert.Equal(["orleans/theme"], await _store.EnumerateAsync("orleans/", Token).Select(static entry => entry.Key).ToListAsync(Token));
        await _store.DeleteAsync("cache/own", Token);
        Assert.Equal("cache/own", await NextAsync());

        async Task<string> NextAsync() => await changes.MoveNextAsync().AsTask().InTime() ? changes.Current.Key : "";
    }

    [Fact]
    public async Task Backup_has_and_restores_them()
    {
        using var backup = new MemoryStream();
        await _store.ExportAsync(backup, "", Token);
        await _store.Unrestricted.DeleteAsync(State, Token);
        backup.Position = 0;

        await _store.ImportAsync(backup, Token);

        Assert.Equal("tea", await _store.Unrestricted.GetAsync<string>(State, Token));
    }
}
