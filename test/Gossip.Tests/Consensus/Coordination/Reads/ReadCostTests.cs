using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>Counts the bytes that a client receives on its connections.</summary>
[Real]
public sealed class ReadCostTests
{
    /// <summary>Room for the client's share of the membership protocol. One foreign value is twice as large.</summary>
    private const int FewBytes = 32 * 1024;

    private static readonly byte[] Foreign = new byte[2 * FewBytes];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Client_receives_and_holds_only_what_it_asks_for(bool isLarge)
    {
        await using var cluster = new LocalCluster { StopsAtOnce = true };
        var voter = await cluster.AddAsync(static options => options.Table = new TableOptions());
        await voter.Store.SetAsync("config/a", "blue", Token);
        await voter.Locks.AcquireAsync("job", cancellationToken: Token);
        await voter.Store.SetAsync("large", new byte[isLarge ? GossipStore.MaxValueSize : 1], Token);
        await FillAsync(voter);
        var client = await cluster.StartClientAsync();
        var before = Received(client);

        Assert.Equal("blue", await client.Store.GetAsync<string>("config/a", Token));
        Assert.Single(await client.Store.ListAsync("config/", Token));
        Assert.Equal(voter.Id, (await client.Locks.FindAsync("job", Token))!.Node.Id);
        Assert.Single(await client.Locks.ListAsync(cancellationToken: Token));
        await using var changes = client.Store.WatchAsync("config/", Token).GetAsyncEnumerator(Token);
        await using var holders = client.Locks.WatchAsync("other", Token).GetAsyncEnumerator(Token);
        Assert.True(await changes.MoveNextAsync() && await holders.MoveNextAsync());
        var (change, holder) = (changes.MoveNextAsync().AsTask(), holders.MoveNextAsync().AsTask());
        await FillAsync(voter);
        await client.Store.SetAsync("own", "1", Token);
        await voter.Store.SetAsync("config/a", "green", Token);
        await voter.Locks.AcquireAsync("other", cancellationToken: Token);
        Assert.True(await change.InTime() && await holder.InTime());

        Assert.Equal(("green", false), (changes.Current.Entry!.ReadText(), changes.Current.HasGap));
        Assert.InRange(Received(client) - before, 1, FewBytes);
        Assert.Equal(19, (await client.Store.ListAsync("", Token)).Count);
        Assert.Null(client.Coordination.Host!.Register.Held);
    }

    private static long Received(GossipNode node) => node.RuntimeOrNull!.Sockets.Counters.FrameBytesIn.Value;

    private static async Task FillAsync(GossipNode node)
    {
        for (var i = 0; i < 16; i++)
        {
            await node.Store.SetAsync($"other/{i}", Foreign, Token);
        }
    }
}
