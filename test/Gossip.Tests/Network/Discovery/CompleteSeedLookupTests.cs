using System.Net;
using Gossip.Discovery;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Transport;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Gossip.Tests.Discovery;

public sealed class CompleteSeedLookupTests
{
    private static readonly NodeEndpoint Self = NodeEndpoint.From(IPAddress.Parse("192.0.2.1"), 7);
    private static readonly NodeEndpoint Other = NodeEndpoint.From(IPAddress.Parse("192.0.2.2"), 7);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Name_with_two_IP_versions_lists_each_node_once() =>
        Assert.Equal(Self, Assert.Single(await Create(["both:7"]).LookUpAsync(Self, Token)));

    [Theory]
    [InlineData("missing:7")]
    [InlineData("many:7")]
    [InlineData("[2001:db8::1]:7")]
    [InlineData("no address!")]
    public async Task Part_of_a_list_is_refused(string seed) => await Assert.ThrowsAsync<LookupException>(
        () => Create([], SeedProvider.From(_ => new(["both:7", seed]))).LookUpAsync(Self, Token));

    [Fact]
    public async Task Earlier_answer_of_a_failed_provider_is_refused()
    {
        var calls = 0;
        var seeds = Create([], SeedProvider.From(_ => ++calls == 1 ? new(["both:7"]) : throw new IOException("down")));
        await seeds.LookUpAsync(Self, Token);

        Assert.Contains("down", (await Assert.ThrowsAsync<LookupException>(() => seeds.LookUpAsync(Self, Token))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void List_is_stable_only_without_a_change_a_failure_or_a_gap()
    {
        var list = Read(new NodeList(), 0, 20, Self);

        Assert.Equal(TimeSpan.FromSeconds(20), list.StableFor);
        Assert.Equal(TimeSpan.Zero, Read(list, 21, 21, Self, Other).StableFor);
        Assert.Equal(TimeSpan.Zero, Read(list.WithFailure("down"), 21, 21, Self).StableFor);
        Assert.Equal(TimeSpan.Zero, Read(list, 26, 26, Self).StableFor);
    }

    [Fact]
    public void Only_a_list_that_has_other_nodes_bars_a_node()
    {
        var barred = Read(new NodeList(), 0, 40, Other);

        Assert.Equal(PlatformListState.Listed, Read(new NodeList(), 0, 100).PlatformListState);
        Assert.Equal(PlatformListState.Listed, Read(new NodeList(), 0, 34, Other).PlatformListState);
        Assert.Equal(PlatformListState.Withdrawn, Read(new NodeList(), 0, 35, Other).PlatformListState);
        Assert.Equal(PlatformListState.Barred, barred.WithFailure("down").PlatformListState);
        Assert.Equal(PlatformListState.Listed, Read(barred, 41, 41, Self).PlatformListState);
    }

    private static NodeList Read(NodeList list, int from, int to, params NodeEndpoint[] nodes) =>
        Enumerable.Range(from, to - from + 1).Aggregate(list, (last, second) => last.With(TimeSpan.FromSeconds(second), [.. nodes], Self));

    private static CompleteSeedLookup Create(string[] seeds, params ISeedProvider[] providers) => new(
        seeds,
        new SeedSources(providers, TimeProvider.System, NullLogger.Instance),
        new SeedResolver(static (host, _) => Task.FromResult<IPAddress[]>(host switch
        {
            "both" => [IPAddress.Parse("192.0.2.1"), IPAddress.Parse("2001:db8::1")],
            "many" => [.. Enumerable.Range(1, 300).Select(static number => new IPAddress(number))],
            _ => [],
        })));
}
