using Gossip.Paxos;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Paxos;

/// <summary>When a client whose coordinator A is silent asks another voter to take over. The tests answer its polls in the voters' place.</summary>
public sealed class TakeoversTests : IClientNetwork
{
    private static readonly NodeId A = new(1), B = new(2), C = new(3);

    private readonly ClientOutbox _outbox = new();
    private readonly RegisterClient _client;
    private Instant _now;
    private ulong _round;

    public TakeoversTests()
    {
        _client = new RegisterClient(PaxosCluster.Life(9), new ClientTiming(), new SeededRandom(5), _outbox, network: this);
        _client.Follow(
            _now,
            new RegisterId(PaxosCluster.Incarnation, 1),
            Configuration.Of(1, Enumerable.Range(1, 3).Select(static seat => PaxosCluster.Id(seat))));
        _client.Change(_now, new Ticket(1), new byte[1], Instant.Zero + TimeSpan.FromSeconds(30));
        _client.Change(_now, new Ticket(2), new byte[1], Instant.Zero + TimeSpan.FromSeconds(30));
    }

    private double Seconds => (_now - Instant.Zero).TotalSeconds;

    private List<NodeId> Asked => [.. _outbox.Proposals.Where(static sent => sent.Proposal.TakeOver).Select(static sent => sent.To)];

    [Fact]
    public void All_changes_go_to_one_voter_after_the_timeout()
    {
        Run(seconds: 5, heard: [B, C]);

        Assert.Equal([B, B], Asked);
        Assert.InRange(Seconds, 0.6, 0.9);
    }

    [Fact]
    public void Client_that_hears_no_voter_asks_none()
    {
        Run(seconds: 20, heard: []);

        Assert.Empty(Asked);
    }

    [Fact]
    public void Coordinator_gets_more_time_after_the_client_was_cut_off()
    {
        Run(seconds: 5, heard: []);
        Run(seconds: 5, heard: [B, C]);

        Assert.InRange(Seconds, 6.5, 7);
    }

    [Fact]
    public void Coordinator_that_works_for_others_gets_more_time()
    {
        Run(seconds: 5, heard: [B, C], roundsGoOn: true);

        Assert.Equal([B, B], Asked);
        Assert.InRange(Seconds, 2.1, 2.6);
    }

    [Fact]
    public void Only_voter_that_answers_is_asked_late()
    {
        Run(seconds: 5, heard: [C]);

        Assert.Equal([C, C], Asked);
        Assert.InRange(Seconds, 2.1, 2.6);
    }

    [Fact]
    public void Refusing_coordinator_is_replaced_without_a_wait()
    {
        _client.OnUnreachable(_now, A, hasOnlyClosed: true);
        _client.OnUnreachable(_now, A);
        AnswerPolls([B, C]);

        Assert.Equal([B, B], Asked);
    }

    [Fact]
    public void Coordinator_that_only_closed_connections_stays()
    {
        _client.OnUnreachable(_now, A, hasOnlyClosed: true);
        _client.OnUnreachable(_now, A, hasOnlyClosed: true);
        AnswerPolls([B, C]);
        _now += TimeSpan.FromTicks(1);
        _client.OnHeartbeatReply(_now, A, new HeartbeatReply(HasOvertaken: false, TimeSpan.Zero, 1, 2));
        Run(seconds: 0.5, heard: [B, C]);

        Assert.Empty(Asked);
    }

    bool IClientNetwork.IsPresent(NodeId node) => true;

    bool IClientNetwork.IsReceivingFrom(NodeId node) => false;

    /// <summary>Lets time pass, until a voter is asked to take over.</summary>
    private void Run(double seconds, NodeId[] heard, bool roundsGoOn = false)
    {
        var end = _now + TimeSpan.FromSeconds(seconds);
        while (Asked.Count == 0 && _client.NextDeadline <= end)
        {
            _now = Instant.Max(_now, _client.NextDeadline);
            _round += roundsGoOn ? 1UL : 0;
            _client.OnTick(_now);
            AnswerPolls(heard);
        }

        _now = Asked.Count == 0 ? end : _now;
    }

    private void AnswerPolls(NodeId[] heard)
    {
        var polls = _outbox.Requests.Where(poll => heard.Contains(poll.To.Node)).ToList();
        _outbox.Requests.Clear();
        foreach (var poll in polls)
        {
            _client.OnHeartbeatReply(
                _now,
                poll.To.Node,
                new HeartbeatReply(HasOvertaken: false, TimeSpan.Zero, 0, 0) { Tag = poll.Tag, PromisedRound = _round });
        }
    }
}
