using Gossip.Paxos;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Paxos;

public sealed class QuorumReadTests
{
    private readonly PaxosCluster _cluster = new(acceptors: 3, seats: 3);

    [Fact]
    public void Read_returns_the_value_that_a_majority_holds()
    {
        _cluster.Submit(_cluster.Proposer(10), PaxosCluster.Change(10, 1, "a"));

        Assert.Equal((ReadStatus.Current, "a"), Read(null, nearest: 0, 0, 1));
        Assert.Equal((ReadStatus.Pending, "?"), Read(null, nearest: 0, 0));
        Assert.Equal((ReadStatus.Pending, "?"), Read(null, nearest: 2, 0, 1));
        Assert.Equal((ReadStatus.Current, "a"), Read(_cluster[0].Value, nearest: 2, 0, 1));
    }

    [Fact]
    public void Read_waits_for_a_majority_while_a_change_is_in_progress()
    {
        var proposer = _cluster.Proposer(10);
        _cluster.Submit(proposer, PaxosCluster.Change(10, 1, "a"));
        _cluster.Loses = request => request.To != _cluster.Ids[0];
        _cluster.Submit(proposer, PaxosCluster.Change(10, 2, "b"));

        Assert.Equal(ReadStatus.Current, Read(null, nearest: 1, 1, 2).Status);
        Assert.Equal(ReadStatus.Pending, Read(null, nearest: 0, 0, 1).Status);
        Assert.Equal((ReadStatus.ValueMissing, "?"), Read(null, nearest: 0, 0, 1, 2));
    }

    [Fact]
    public void Read_is_undecided_if_all_three_acceptors_differ()
    {
        for (var i = 0; i < 3; i++)
        {
            var proposer = _cluster.Proposer(10 + i);
            _cluster.Loses = request => request is Accept && request.To != _cluster.Ids[i];
            _cluster.LosesReply = reply => reply is Promise && (reply.From == _cluster.Ids[(i + 2) % 3]);
            _cluster.Submit(proposer, PaxosCluster.Change(10 + i, 1, $"v{i}"));
        }

        Assert.Equal(ReadStatus.Undecided, Read(null, nearest: 0, 0, 1, 2).Status);
    }

    [Fact]
    public void Read_of_a_sealed_value_reports_Moved()
    {
        var proposer = _cluster.Proposer(10);
        _cluster.Submit(proposer, PaxosCluster.Change(10, 1, "a"));
        _cluster.Loses = request => request is InstallRequest;
        proposer.TryReconfigure(Instant.Zero, _cluster.Ids[..1]);
        _cluster.Run();

        Assert.Equal((ReadStatus.Moved, "a"), Read(null, nearest: 0, 0, 1));
    }

    private (ReadStatus Status, string Text) Read(RegisterValue? known, int nearest, params int[] answering)
    {
        List<AcceptorRequest> requests = [];
        var read = new QuorumRead(_cluster.Opening.GetRegisterId(default), _cluster.Opening.Configuration, known, _cluster.Ids[nearest], 3);
        read.Begin(questions: null, requests);
        var (status, value) = (ReadStatus.Pending, default(RegisterValue));
        foreach (var i in answering)
        {
            _cluster[i].Handle(requests.Find(request => request.To == _cluster.Ids[i])!, out var reply);
            status = read.OnReply(reply, out value);
        }

        return (status, PaxosCluster.Text(value));
    }
}
