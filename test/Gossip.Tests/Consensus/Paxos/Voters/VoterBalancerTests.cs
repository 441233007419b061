using Gossip.Paxos;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Paxos;

public sealed class VoterBalancerTests
{
    private static readonly VoterRules Today = new(Spreads: true);

    /// <summary>The rules of the lock store, which only follows the table.</summary>
    private static readonly VoterRules Following = new(Spreads: false);

    [Theory]
    [InlineData("a a b c", "a b c")]
    [InlineData("a a a b c", "a b c")]
    [InlineData("a a a b", "a a b")]
    [InlineData("a a b b", "a a b")] // a move would only crowd the other zone
    [InlineData("a a b -", "a a b")]
    [InlineData("- - a b", "- - a")]
    [InlineData("a a - b", "- a b")]
    public void First_three_nodes_give_way_to_emptier_zones(string zones, string expected)
    {
        List<VoterCandidate> nodes = [.. zones.Split(' ').Select(static (zone, index) => Node(index, zone.Trim('-'), isSeed: index < 3, isDurable: true))];
        var first = Configuration.Of(1, nodes[..3].Select(static node => node.Acceptor));

        var next = Decide(first, nodes, Today) ?? first;

        Assert.Equal(
            expected,
            string.Join(' ', nodes.Where(node => next.Contains(node.Acceptor)).Select(static node => node.Zone.PadLeft(1, '-')).Order(StringComparer.Ordinal)));
    }

    [Theory]
    [InlineData("1 1 1 2 3", "1 2 3")]
    [InlineData("1 1 1 2 2", "1 1 2")]
    [InlineData("1 1 2 2 1", "1 1 2")]
    [InlineData("a1 a1 a1 a2 a3", "a1 a2 a3")]
    [InlineData("a1 a1 b2 a3", "a1 a3 b2")] // the zones stay as even as they are
    [InlineData("a1 a1 a1 a2 b3", "a1 a2 b3")]
    [InlineData("a1 b1 c2 a3", "a3 b1 c2")]
    [InlineData("a1 b1 c2 c3", "a1 b1 c2")] // zones come first
    [InlineData("1 1 1 a2 a3", "1 a2 a3")]
    public void First_three_nodes_give_way_to_emptier_machines(string places, string expected)
    {
        var names = places.Split(' ');
        List<VoterCandidate> nodes = [.. names.Select(static (place, index) => On(place[^1], Node(index, place[..^1], isSeed: index < 3, isDurable: true)))];
        var first = Configuration.Of(1, nodes[..3].Select(static node => node.Acceptor));

        var next = Decide(first, nodes, Today) ?? first;

        Assert.Equal(expected, string.Join(' ', names.Where((_, index) => next.Contains(nodes[index].Acceptor)).Order(StringComparer.Ordinal)));
    }

    [Fact]
    public void Choice_is_final_for_both_registers()
    {
        var moves = 0;
        for (ulong seed = 0; seed < 2000; seed++)
        {
            var (nodes, first) = Draw(new SeededRandom(seed), ["", "a", "a", "b", "c"]);
            var random = new SeededRandom(~seed);
            nodes = nodes.ConvertAll(node => On(1 + random.Next(4), node));
            var next = Decide(first, nodes, Today) ?? first;
            moves += next.Equals(first) ? 0 : 1;

            Assert.Null(Decide(next, nodes, Today));
            Assert.Null(Decide(next, nodes, Following));
        }

        Assert.InRange(moves, 200, 2000);
    }

    [Fact]
    public void Nodes_without_zones_on_machines_of_their_own_keep_their_votes()
    {
        for (ulong seed = 0; seed < 500; seed++)
        {
            var (nodes, first) = Draw(new SeededRandom(seed), [""]);
            nodes = nodes.ConvertAll(
                static node => node with { IsBootstrapNode = node is { IsBootstrapNode: true, IsDurable: true } }); // a seed in memory attracts votes

            Assert.Equal(Decide(first, nodes, Following), Decide(first, nodes, Today));
        }
    }

    private static (List<VoterCandidate> Nodes, Configuration Voters) Draw(SeededRandom random, string[] zones)
    {
        List<VoterCandidate> nodes =
            [
                .. Enumerable.Range(0, 3 + random.Next(9))
                    .Select(index => Node(index, zones[random.Next(zones.Length)], random.Next(2) == 0, random.Next(4) > 0)),
            ];
        return (nodes, Configuration.Of(1, nodes.OrderBy(_ => random.NextUInt64()).Take(3).Select(static node => node.Acceptor)));
    }

    private static Configuration? Decide(Configuration current, List<VoterCandidate> nodes, VoterRules rules) =>
        VoterPolicy.Decide(current, new Dictionary<AcceptorId, VoterState>(), nodes, rules: rules) is { } next ? Configuration.Of(1, next) : null;

    private static VoterCandidate On(int machine, VoterCandidate node) =>
        node with { Endpoint = NodeEndpoint.FromIpv4((uint)machine, GossipAddress.DefaultPort) };

    private static VoterCandidate Node(int number, string zone, bool isSeed, bool isDurable) =>
        new(new AcceptorId(new NodeId(new UInt128(1, (ulong)number)), Guid.AllBitsSet), zone, isSeed, isDurable);
}
