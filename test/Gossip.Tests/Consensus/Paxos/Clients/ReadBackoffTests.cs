using Gossip.Paxos;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Paxos;

/// <summary>When a read that no voter has answered tries again.</summary>
public sealed class ReadBackoffTests
{
    private static readonly NodeId Voter = new(1), Stranger = new(7);
    private static readonly HeartbeatReply Reply = new(HasOvertaken: false, TimeSpan.Zero, 0, 0);

    private readonly ClientOutbox _outbox = new();
    private readonly RegisterClient _client;
    private Instant _now;

    public ReadBackoffTests()
    {
        _client = new RegisterClient(PaxosCluster.Life(9), new ClientTiming(), new SeededRandom(5), _outbox);
        _client.Follow(
            _now,
            new RegisterId(PaxosCluster.Incarnation, 1),
            Configuration.Of(1, Enumerable.Range(1, 3).Select(static seat => PaxosCluster.Id(seat))));
        _client.Read(_now, new Ticket(1), Instant.Zero + TimeSpan.FromSeconds(30));
    }

    [Fact]
    public void Voter_that_is_heard_after_a_silence_is_asked_at_once()
    {
        Run(seconds: 2.5, isHeard: false);

        _client.OnHeartbeatReply(_now, Voter, Reply);
        _client.OnTick(_now);

        Assert.Contains(_outbox.Requests, static request => request.To.Node == Voter);
    }

    [Fact]
    public void Replaced_connection_repeats_the_request_only_if_it_leads_to_a_voter()
    {
        Run(seconds: 2.5, isHeard: false);

        _client.OnConnectionReplaced(_now, Stranger);
        _client.OnTick(_now);
        Assert.Empty(_outbox.Requests);
        _client.OnConnectionReplaced(_now, Voter);
        _client.OnTick(_now);

        Assert.Contains(_outbox.Requests, static request => request.To.Node == Voter);
    }

    [Fact]
    public void Slow_voter_that_answers_all_heartbeats_keeps_the_backoff()
    {
        Run(seconds: 2.5, isHeard: true);

        Assert.InRange((_client.NextDeadline - _now).TotalSeconds, 1.5, 2);
    }

    private void Run(double seconds, bool isHeard)
    {
        while (_now < Instant.Zero + TimeSpan.FromSeconds(seconds))
        {
            _now += TimeSpan.FromMilliseconds(50);
            if (isHeard)
            {
                _client.OnHeartbeatReply(_now, Voter, Reply);
            }

            _client.OnTick(_now);
        }

        _outbox.Requests.Clear();
    }
}
