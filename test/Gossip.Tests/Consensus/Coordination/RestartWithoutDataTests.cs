using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>Voters without data directories restart, so the lock store is replaced, while a client keeps running.</summary>
[Virtual]
public sealed class RestartWithoutDataTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>The clock of the first voter is ahead, so the second lock store has lower versions.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Watches_of_a_surviving_client_follow_the_new_lock_store(bool isUsedByVoter)
    {
        await using var cluster = new LocalCluster();
        var first = await cluster.AddAsync(cluster.Options(Configure), new ClockAhead(), Token);
        var address = LocalCluster.Address(first);
        await first.Store.SetAsync("old", "1", cancellationToken: Token);
        await first.Locks.AcquireAsync("job", cancellationToken: Token);
        var client = await cluster.AddAsync(static options => (options.Client, options.Table) = (true, new TableOptions()));
        await using var changes = client.Store.WatchAsync(cancellationToken: Token).GetAsyncEnumerator(Token);
        await using var holders = client.Locks.WatchAsync("job", Token).GetAsyncEnumerator(Token);
        Assert.True(await changes.MoveNextAsync() && await holders.MoveNextAsync());
        Assert.Equal(("old", first.Id), (changes.Current.Key, holders.Current!.Node.Id));

        await cluster.KillAsync(first);
        var second = await cluster.AddAsync(cluster.Options(options =>
        {
            Configure(options);
            options.BindAddress = address;
        }));
        var user = isUsedByVoter ? second : client;
        var held = await user.Locks.AcquireAsync("job", cancellationToken: Token).InTime();
        await user.Store.SetAsync("new", "2", cancellationToken: Token);

        Assert.True(await changes.MoveNextAsync().AsTask().InTime());
        Assert.Equal(("old", null, true), (changes.Current.Key, changes.Current.Entry, changes.Current.HasGap));
        Assert.True(await changes.MoveNextAsync().AsTask().InTime());
        Assert.Equal("new", changes.Current.Key);
        Assert.True(await holders.MoveNextAsync().AsTask().InTime());
        Assert.Equal(held.Token, holders.Current?.Token);

        static void Configure(GossipOptions options) => options.Table = new TableOptions();
    }

    private sealed class ClockAhead : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + TimeSpan.FromSeconds(50);
    }
}
