using Gossip.Agreement;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Agreement;

public sealed class ZoneSpreadTests
{
    private static readonly VoterRules Today = new(SpreadsOverZones: true);

    /// <summary>The rules of version 0.10, whose coordinator never moves a serving voter.</summary>
    private static readonly VoterRules Released = new(SpreadsOverZones: false);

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

    [Fact]
    public void Vote_does_not_move_from_a_disk_into_memory()
    {
        List<VoterCandidate> nodes = [Node(0, "a", true, true), Node(1, "a", true, true), Node(2, "b", true, true), Node(3, "c", false, isDurable: false)];

        Assert.Null(Decide(Configuration.Of(1, nodes[..3].Select(static node => node.Acceptor)), nodes, Today));
    }

    [Fact]
    public void Choice_is_final_for_coordinators_of_both_versions()
    {
        var moves = 0;
        for (ulong seed = 0; seed < 2000; seed++)
        {
            var (nodes, first) = Draw(new SeededRandom(seed), ["", "a", "a", "b", "c"]);
            var next = Decide(first, nodes, Today) ?? first;
            moves += next.Equals(first) ? 0 : 1;

            Assert.Null(Decide(next, nodes, Today));
            Assert.Null(Decide(next, nodes, Released));
        }

        Assert.InRange(moves, 200, 2000);
    }

    [Fact]
    public void Nodes_without_zones_keep_the_choice_of_the_last_release()
    {
        for (ulong seed = 0; seed < 500; seed++)
        {
            var (nodes, first) = Draw(new SeededRandom(seed), [""]);

            Assert.Equal(Decide(first, nodes, Released), Decide(first, nodes, Today));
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

    private static VoterCandidate Node(int number, string zone, bool isSeed, bool isDurable) =>
        new(new AcceptorId(new NodeId(new UInt128(1, (ulong)number)), Guid.AllBitsSet), zone, isSeed, isDurable);
}
