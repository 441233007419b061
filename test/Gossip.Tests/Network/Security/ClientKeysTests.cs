using Gossip.Testing;
using Gossip.Tests.Node;
using Xunit;

namespace Gossip.Tests.Security;

/// <summary>Tests that key changes reach connected clients.</summary>
[Virtual]
public sealed class ClientKeysTests
{
    private const string Old = SealBench.Key, Next = SealBench.OtherKey;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("a", 2)]
    [InlineData("x", 1)]
    public async Task Rotation_from_any_node_reaches_the_clients_of_all_members(string caller, int otherClients)
    {
        await using var cluster = await StartAsync();
        await AddClientAsync(cluster, "x", "a");
        await AddClientAsync(cluster, "y", "b");
        var keys = cluster[caller].Keys;

        KeyChangeResult[] results =
        [
            await cluster.RunAsync(keys.AddEverywhereAsync(Next, Token), Token),
            await cluster.RunAsync(keys.UseEverywhereAsync(Next, force: false, Token), Token),
            await cluster.RunAsync(keys.RemoveEverywhereAsync(Old, force: false, Token), Token),
            await cluster.RunAsync(keys.ListAsync(Token), Token),
        ];

        Assert.All(results, result => Assert.True(result.Succeeded && result.Clients.Count == otherClients, result.ToString()));
        Assert.All(cluster.Nodes.Values, static node => Assert.Equal(GossipKeys.Describe(Next).Id, Assert.Single(node.Keys.Ids)));
    }

    [Fact]
    public async Task Client_prevents_only_the_steps_that_would_cut_it_off()
    {
        await using var cluster = await StartAsync();
        var client = await AddClientAsync(cluster, "x", "b", allowsChanges: false);
        var keys = cluster["a"].Keys;

        var added = await cluster.RunAsync(keys.AddEverywhereAsync(Next, Token), Token);
        Assert.Equal(client.Instance, Assert.Single(added.Failed).Member);
        var lacking = await Assert.ThrowsAsync<GossipKeyChangeException>(() => cluster.RunAsync(keys.UseEverywhereAsync(Next, force: false, Token), Token));
        Assert.Equal(client.Instance, Assert.Single(lacking.Members).Member);

        client.Keys.Add(Next);
        await cluster.RunAsync(keys.UseEverywhereAsync(Next, force: false, Token), Token);
        var inUse = await Assert.ThrowsAsync<GossipKeyChangeException>(() => cluster.RunAsync(keys.RemoveEverywhereAsync(Old, force: false, Token), Token));
        Assert.Equal(client.Instance, Assert.Single(inUse.Members).Member);
    }

    [Fact]
    public async Task Member_without_AllowKeyChanges_forwards_no_key()
    {
        await using var cluster = await StartAsync(allowsChanges: false);
        var (caller, client) = (await AddClientAsync(cluster, "x", "a"), await AddClientAsync(cluster, "y", "b"));

        var result = await cluster.RunAsync(caller.Keys.AddEverywhereAsync(Next, Token), Token);

        Assert.Contains("does not forward", Assert.Single(result.Clients).Error!.Message, StringComparison.Ordinal);
        Assert.Single(client.Keys.Ids);
    }

    private static Task<GossipTestCluster> StartAsync(bool allowsChanges = true) => MemoryNodes.StartAsync(["a", "b"], options =>
    {
        options.EncryptionKeys.Add(Old);
        options.AllowKeyChanges = allowsChanges;
    }, cancellationToken: Token);

    private static async Task<GossipNode> AddClientAsync(GossipTestCluster cluster, string name, string member, bool allowsChanges = true)
    {
        var client = await cluster.AddAsync(name, options =>
        {
            ClientDirectoryTests.OnlySeed(options, cluster[member]);
            options.AllowKeyChanges = allowsChanges;
        }, Token);
        await cluster.UntilAsync(
            () => cluster[member].Clients.Any(each => each.Id == client.Id) && client.View.Present.Count(static each => !each.IsLocal) == 2,
            cancellationToken: Token);
        return client;
    }
}
