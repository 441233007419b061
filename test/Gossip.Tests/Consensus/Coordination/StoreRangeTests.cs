using Gossip.Coordination;
using Gossip.Testing;
using Xunit;

namespace Gossip.Tests.Coordination;

[Virtual]
public sealed class StoreRangeTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void Question_without_an_end_has_only_the_released_fields() =>
        Assert.Equal("080112016b1a00", Convert.ToHexStringLower(new StoreQuery(ReadKind.Entry, "k").Encode()));

    [Fact]
    public async Task Range_has_its_keys_over_several_pages()
    {
        await using var cluster = await MemoryNodes.StartAsync("voter");
        var reader = await cluster.AddAsync("reader", static options => options.Table!.Votes = false, Token);
        string[] keys = ["a", .. Enumerable.Range(10, 40).Select(static number => $"k/{number}"), "l"];
        await cluster.RunAsync(Task.WhenAll(keys.Select(key => reader.Store.SetAsync(key, new byte[40_000], Token))), Token);

        Assert.Equal(keys[3..26], await ListAsync("k/12", "k/35"));
        Assert.Equal(keys[39..41], await ListAsync("k/48", ""));
        Assert.Empty(await ListAsync("k/12a", "k/13"));

        Task<string[]> ListAsync(string from, string until) =>
            cluster.RunAsync(reader.Store.EnumerateRangeAsync("k/", from, until, Token).Select(static entry => entry.Key).ToArrayAsync(Token).AsTask(), Token);
    }
}
