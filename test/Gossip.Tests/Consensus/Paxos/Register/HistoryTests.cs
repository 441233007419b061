using Gossip.Paxos;
using Xunit;

namespace Gossip.Tests.Paxos.Register;

public sealed class HistoryTests
{
    private const int LargeBody = 64 * 1024;
    private const int MostBytes = 1024 * 1024 + LargeBody;

    /// <summary>A difference must fit one frame. An acceptor that lacks many large changes gets the whole value.</summary>
    [Fact]
    public void History_keeps_only_as_many_batches_as_one_frame_can_hold()
    {
        var history = new BatchHistory();
        var cluster = new PaxosCluster(acceptors: 1, seats: 1);
        var value = cluster.Opening;
        List<RegisterValue> values = [value];
        for (var i = 1UL; i <= 64; i++)
        {
            var batch = new Batch { Changes = [new Change(new ChangeId(PaxosCluster.Life(9), i), i, new byte[LargeBody])] };
            var next = new RegisterValue
            {
                HistoryId = value.HistoryId,
                Configuration = value.Configuration,
                Position = value.Position.After(batch),
                Sessions = value.Sessions,
                State = value.State,
            };
            history.Add(new ValueDelta(value.Position, [batch], null, next.Position), value.State);
            values.Add(value = next);
        }

        foreach (var held in values)
        {
            var news = history.Since(held.Position, value);
            Assert.InRange(news.Batches.Sum(batch => batch.Encoded.Length), 0, MostBytes);
        }

        Assert.Null(history.Since(values[^2].Position, value).Full);
        Assert.Null(history.Since(values[^10].Position, value).Full);
        Assert.NotNull(history.Since(values[0].Position, value).Full);
    }

    [Fact]
    public void Proposer_refuses_changes_when_too_many_bytes_are_waiting()
    {
        var cluster = new PaxosCluster(acceptors: 3, seats: 3);
        cluster.Deaf.UnionWith(cluster.Ids);
        var desk = new ProposalHandler(cluster.Proposer(1), PaxosCluster.Timing);
        const int Large = 3 * 1024 * 1024;
        ProposalAnswer? refused = null;
        var taken = 0;
        for (; refused is null; taken++)
        {
            var change = new Change(new ChangeId(PaxosCluster.Life(9), (ulong)taken + 1), 1, new byte[Large]);
            refused = desk.Submit(cluster.Now, new Proposal(change, TimeSpan.FromSeconds(5), TakeOver: true, Position.None));
            Assert.True(taken < 64);
        }

        Assert.Equal(ProposalStatus.Busy, refused.Status);
        Assert.InRange(taken, 8, 12);
    }

    /// <summary>A transport throws for it, which would end the agreement of the node.</summary>
    [Fact]
    public void Answer_larger_than_a_frame_is_not_given_to_the_transport()
    {
        var links = new Gossip.PaxosHost.PaxosTransport(
            new StubContext(), PaxosCluster.Life(1), Gossip.Tables.TableFormat.Instance, Gossip.Tables.NodeTable.Role);
        var large = new ProposalAnswer(new ChangeId(PaxosCluster.Life(2), 1), ProposalStatus.Decided, new byte[Gossip.Messaging.MessageLimits.MaxFrameSize]);
        Assert.False(links.Send(large));
    }
}
