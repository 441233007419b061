using System.Collections.Immutable;
using Gossip.Paxos;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Paxos;

public sealed class VoterPolicyTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 1)]
    [InlineData(3, 3)]
    [InlineData(8, 3)]
    [InlineData(9, 5)]
    [InlineData(1000, 5)]
    public void Number_of_voters_follows_from_the_number_of_candidates(int available, int seats) => Assert.Equal(seats, VoterPolicy.SizeFor(available));

    [Theory]
    [InlineData("a", "a b", null)]
    [InlineData("a", "a b c", "a b c")]
    [InlineData("a b c", "a b c d e f g h", null)]
    [InlineData("a b c", "a b c d e f g h i", "a b c d e")]
    public void Voters_are_added_when_enough_candidates_exist(string seats, string candidates, string? expected) =>
        Assert.Equal(expected, Decide(seats, candidates));

    [Theory]
    [InlineData("a b c", "a b d", "c", "a b d")] // replaced
    [InlineData("a b c", "a b", "c", "a")] // two voters survive no more failures than one
    [InlineData("a b c", "a b", "", null)] // it may return
    [InlineData("a b c d e", "a b c d", "e", "a b c")]
    [InlineData("a b c", "a d", "b c", "a")]
    [InlineData("a b c", "a d e", "b c", "a d e")]
    public void Departed_voter_is_replaced_by_a_candidate_or_removed(string seats, string candidates, string vacant, string? expected) =>
        Assert.Equal(expected, Decide(seats, candidates, vacant));

    [Theory]
    [InlineData("a b c", "a b", "c", "", null)]
    [InlineData("a b c", "a b d", "c", "", "a b d")]
    [InlineData("a b c", "a d", "b c", "", "a b d")]
    [InlineData("a b c d e", "a b c", "d e", "", null)]
    [InlineData("a b c d e", "a b c f", "d e", "", "a b c d f")]
    [InlineData("a b c d e", "a b c d e", "", "", null)] // the other nodes of a large cluster have failed
    [InlineData("a b c", "a", "c", "b", "a")]
    [InlineData("a b c d e", "a", "d e", "b c", "a")] // two failed voters would leave the last one without a majority
    public void Failed_voter_keeps_its_seat_until_it_is_replaced(string seats, string candidates, string failed, string departed, string? expected) =>
        Assert.Equal(expected, Decide(seats, candidates, departed, failed));

    [Theory]
    [InlineData("a", "a b", "b", "b")]
    [InlineData("a b c", "a b c d", "b c d", "b c d")]
    [InlineData("a b c", "a b c d e", "a b c d e", "a b c d e")]
    [InlineData("a b c", "a b c", "a", null)]
    [InlineData("a", "a", "b", null)]
    public void Preferred_nodes_take_the_seats_but_never_lower_their_number(string seats, string candidates, string preferred, string? expected) =>
        Assert.Equal(
            expected,
            Text(VoterPolicy.Decide(
                Of(seats), NothingKnown, [.. Split(candidates).Select(name => Candidate(name) with { IsPreferred = Split(preferred).Contains(name) })])));

    [Fact]
    public void Serving_voter_is_not_replaced_by_a_better_candidate()
    {
        var better = new[] { Candidate('a'), Candidate('b'), Candidate('c'), Candidate('d', founder: true), Candidate('e', founder: true) };
        Assert.Null(VoterPolicy.Decide(Of("a b c"), NothingKnown, better));
    }

    [Fact]
    public void Candidates_rank_by_bootstrap_node_then_new_zone_then_new_machine()
    {
        VoterCandidate[] candidates =
        [
            Candidate('a', zone: "1") with { Endpoint = NodeEndpoint.FromIpv4(1, 1) },
            Candidate('b', zone: "1") with { Endpoint = NodeEndpoint.FromIpv4(1, 2) },
            Candidate('c', zone: "1") with { Endpoint = NodeEndpoint.FromIpv4(2, 1) },
            Candidate('d', zone: "2"),
            Candidate('e', zone: "2", founder: true),
        ];
        Assert.Equal("a c e", Text(VoterPolicy.Decide(Of("a"), NothingKnown, candidates)));
        Assert.Equal(
            "a b d",
            Text(VoterPolicy.Decide(Of("a"), NothingKnown, [Candidate('a', zone: "1"), Candidate('b', zone: "1"), Candidate('d', zone: "2")])));
    }

    [Fact]
    public void Node_with_a_new_store_gets_its_vote_back_in_a_new_epoch()
    {
        var returned = new AcceptorId(Acceptor('c').Node, Guid.Parse("00000000-0000-0000-0000-0000000000ff"));
        var seats = new Dictionary<AcceptorId, VoterState> { [Acceptor('c')] = VoterState.Failed };
        var next =
            VoterPolicy.Decide(Of("a b c"), seats, [Candidate('a'), Candidate('b'), new VoterCandidate(returned, "", IsBootstrapNode: true, IsDurable: false)]);
        Assert.Equal(Configuration.Of(0, [Acceptor('a'), Acceptor('b'), returned]).Acceptors, next!.Value);
    }

    [Fact]
    public void Lost_voter_is_not_replaced_while_most_voters_are_missing()
    {
        var seats = new Dictionary<AcceptorId, VoterState>
        {
            [Acceptor('a')] = VoterState.Missing,
            [Acceptor('b')] = VoterState.Missing,
            [Acceptor('c')] = VoterState.Departed,
        };
        Assert.Null(VoterPolicy.Decide(Of("a b c"), seats, [Candidate('d')]));
    }

    [Fact]
    public void Voter_has_failed_after_a_long_absence_or_a_permanent_loss()
    {
        var watch = new VoterHealth();
        var configuration = Of("a b c");
        watch.SetMissing(Acceptor('a'), now: Instant.Zero, Patience, hasDeparted: false);
        watch.SetMissing(Acceptor('b'), now: Instant.Zero, Patience, hasDeparted: false);
        watch.SetLost(Acceptor('c'));
        Assert.Equal([VoterState.Missing, VoterState.Missing, VoterState.Failed], Look(Instant.Zero + Patience - TimeSpan.FromTicks(1)));

        watch.SetServing(Acceptor('b'));
        watch.SetMissing(Acceptor('a'), Instant.Zero + Patience, Patience, hasDeparted: false); // it has been for long
        Assert.Equal([VoterState.Failed, VoterState.Serving, VoterState.Failed], Look(Instant.Zero + Patience));

        IEnumerable<VoterState> Look(Instant now)
        {
            var states = watch.GetStates(configuration, now);
            return "abc".Select(name => states[Acceptor(name)]);
        }
    }

    [Theory]
    [InlineData("a b c", "a b", "c", "", null)]
    [InlineData("a b c", "a", "b c", "", null)]
    [InlineData("a b c", "a b d", "c", "", "a b d")]
    [InlineData("a b c", "a d", "b c", "", "a b d")]
    [InlineData("a b c", "d", "a b c", "", null)] // the new voters would have no majority
    [InlineData("a b c d e", "d e", "a b c", "", "a d e")]
    [InlineData("a b c", "a b", "", "c", "a")] // removed by an operator
    public void Stopped_voter_stays_for_MinVoters(string seats, string candidates, string stopped, string departed, string? expected) =>
        Assert.Equal(expected, Text(VoterPolicy.Decide(
            Of(seats),
            Split(stopped + departed).ToDictionary(Acceptor, name => Split(stopped).Contains(name) ? VoterState.Stopped : VoterState.Departed),
            [.. Split(candidates).Select(name => Candidate(name))],
            remaining: Split(candidates).Count(),
            new VoterRules(MinVoters: 3))));

    private static Dictionary<AcceptorId, VoterState> NothingKnown => [];

    private static string? Decide(string seats, string candidates, string departed = "", string failed = "") => Text(VoterPolicy.Decide(
        Of(seats),
        Split(departed + failed).ToDictionary(Acceptor, name => Split(failed).Contains(name) ? VoterState.Failed : VoterState.Departed),
        [.. Split(candidates).Select(name => Candidate(name))]));

    private static string? Text(ImmutableArray<AcceptorId>? seats) =>
        seats is null ? null : string.Join(' ', seats.Value.Select(seat => (char)seat.ReplicaId.ToByteArray(bigEndian: true)[^1]).Order());

    private static Configuration Of(string seats) => Configuration.Of(0, Split(seats).Select(Acceptor));

    private static IEnumerable<char> Split(string names) => names.Where(char.IsLetter);

    private static VoterCandidate Candidate(char name, string zone = "", bool founder = false, bool durable = false) =>
        new(Acceptor(name), zone, founder, durable);

    private static AcceptorId Acceptor(char name) => new(new NodeId(new UInt128(0, name)), new Guid(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, (byte)name));
}
