using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Primitives;
using Gossip.Tests.Paxos;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Hostile;

/// <summary>An acceptor's reply counts only when the acceptor itself sends it.</summary>
public sealed class ForgedReplyTests
{
    private const int Stranger = 3;
    private const int FoundedBy = 60;
    private const int Quiet = 20;
    private const int Steps = 110;
    private readonly PaxosWire _wire = new(seed: 1);

    [Fact]
    public void Forged_votes_of_other_acceptors_bootstrap_no_table()
    {
        Forge();
        Run(0, Steps);
        Assert.Equal((0, 0), (_wire.Decided, _wire.Epoch));
    }

    [Fact]
    public void Forged_votes_decide_nothing_after_the_bootstrap()
    {
        Run(0, FoundedBy);
        Assert.True(_wire.Decided > 0);
        Forge();
        Run(FoundedBy, FoundedBy + Quiet); // what is under way may end
        var decided = _wire.Decided;
        Run(FoundedBy + Quiet, Steps);
        Assert.Equal(decided, _wire.Decided);
    }

    [Fact]
    public void Reader_ignores_a_new_epoch_from_a_node_that_is_no_voter()
    {
        var cluster = new PaxosCluster(acceptors: 3, seats: 3);
        var outbox = new ClientOutbox();
        var client = new RegisterClient(PaxosCluster.Life(8), new ClientTiming(), new Gossip.Primitives.SeededRandom(1), outbox);
        var register = cluster.Opening.GetRegisterId(default);
        client.Follow(Instant.Zero, register, cluster.Opening.Configuration);
        client.Read(Instant.Zero, new Ticket(1), Instant.Never);
        var moved = new EpochEndedReply(register with { Epoch = 9 }, Configuration.Of(9, [PaxosCluster.Id(9)]))
        {
            From = PaxosCluster.Id(9),
            Tag = outbox.Requests[0].Tag,
        };
        client.OnReply(Instant.Zero, moved);
        Assert.Equal(1, client.Register.Epoch);
        client.OnReply(Instant.Zero, moved with { From = cluster.Ids[0] });
        Assert.Equal(9, client.Register.Epoch);
    }

    private void Forge() => _wire.Claims = (to, from, packet) =>
        from != to && PaxosPacket.TryRead(packet, out var kind, out _, out _, out _) && kind == MessageKind.AcceptorReply ? Stranger : from;

    private void Run(int from, int to)
    {
        for (var step = from; step < to; step++)
        {
            _wire.Run(step);
        }
    }
}
