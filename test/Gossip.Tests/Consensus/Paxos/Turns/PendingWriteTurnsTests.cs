using Gossip.Paxos;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Paxos.Turns;

/// <summary>A caller never waits for a voter that is known to give no answer.</summary>
public sealed class PendingWriteTurnsTests
{
    private static readonly NodeId First = new(1);
    private static readonly NodeId Second = new(2);

    private readonly PaxosOutbox _outbox = new();
    private readonly PendingWriteTurns _turns;

    public PendingWriteTurnsTests() => _turns = new PendingWriteTurns(PaxosCluster.Life(9), _outbox);

    [Fact]
    public void Voter_that_a_request_did_not_reach_is_skipped_for_a_while()
    {
        Assert.Equal(First, Ask(now: Instant.Zero));
        _turns.OnUnreachable(now: Instant.Zero, First);

        Assert.Equal([(new Ticket(0), 0UL)], _outbox.GrantedTurns);
        Assert.Equal(Second, Ask(Instant.Zero + PendingWriteTurns.SkipTime - TimeSpan.FromTicks(1)));
        Assert.Equal(First, Ask(Instant.Zero + PendingWriteTurns.SkipTime));
    }

    [Fact]
    public void Voter_whose_idle_connection_ended_is_still_asked()
    {
        _turns.OnUnreachable(now: Instant.Zero, First);

        Assert.Equal(First, Ask(now: new Instant(1)));
    }

    [Fact]
    public void Caller_continues_without_a_turn_when_its_voter_dies()
    {
        Ask(now: Instant.Zero);
        _turns.OnPeers(static _ => true);
        Assert.Empty(_outbox.GrantedTurns);

        _turns.OnPeers(static node => node != First);
        Assert.Equal([(new Ticket(0), 0UL)], _outbox.GrantedTurns);
    }

    /// <summary>Requests a turn, and returns the voter that was asked.</summary>
    private NodeId Ask(Instant now)
    {
        _turns.Request(now, ticket: new Ticket(now.Ticks), deadline: Instant.Never, [First, Second]);
        return _outbox.Turns[^1].To;
    }
}
