using Gossip.Messaging;
using Gossip.Paxos;
using Gossip.Tables;
using Xunit;

namespace Gossip.Tests.Paxos.Register;

/// <summary>Limits on the bytes of results that are kept for retries. A result that its client may still ask for is never dropped.</summary>
public sealed class SessionsTests
{
    private const int Large = 4096;
    private const int Nodes = 10_000;
    private readonly PaxosCluster _cluster = new(acceptors: 3, seats: 3);

    [Fact]
    public void Client_at_its_result_limit_gets_Busy_and_keeps_all_results()
    {
        var proposer = _cluster.Proposer(10);
        var decided = new List<Change>();
        while (Submit(LargeChange((ulong)decided.Count + 1)) is { Status: ProposalStatus.Decided })
        {
            decided.Add(LargeChange((ulong)decided.Count + 1));
            Assert.True(decided.Count <= Sessions.MaxSessionBytes / Large);
        }

        Assert.Equal(ProposalStatus.Busy, Submit(LargeChange((ulong)decided.Count + 1)).Status);
        Assert.True(decided.Count >= (Sessions.MaxSessionBytes / Large) - 1);
        var before = _cluster[0].Value!.Position;
        Assert.All(decided, change => Assert.True(change.Body.Span.SequenceEqual(Submit(change).Result.Span)));
        Assert.Equal(before, _cluster[0].Value!.Position);

        // Others are not held up by it, nor is the client once it waits for less.
        Assert.Equal(ProposalStatus.Decided, Submit(PaxosCluster.Change(2, 1, "other")).Status);
        Assert.Equal(ProposalStatus.Decided, Submit(LargeChange((ulong)decided.Count + 1, first: 2)).Status);

        ProposalOutcome Submit(Change change) => _cluster.Submit(proposer, change);
    }

    [Fact]
    public void New_client_gets_Busy_at_the_total_limit_until_sessions_expire()
    {
        var proposer = _cluster.Proposer(10);
        var client = 0;
        ProposalOutcome last;
        do
        {
            client++;
            for (ulong sequence = 1; (last = _cluster.Submit(proposer, LargeChange(sequence, client: client))).Status == ProposalStatus.Decided
                && sequence < 8;)
            {
                sequence++;
            }
        }
        while (last.Status == ProposalStatus.Decided);

        Assert.Equal(ProposalStatus.Busy, last.Status);
        Assert.InRange(_cluster[0].Value!.Sessions.Bytes, Sessions.MaxBytes - (2 * Large), Sessions.MaxBytes);
        Assert.Equal(ProposalStatus.Busy, _cluster.Submit(proposer, LargeChange(1, client: client + 1)).Status);
        Assert.Equal(LargeChange(1, client: 1).Body, _cluster.Submit(proposer, LargeChange(1, client: 1)).Result);

        for (var pass = TimeSpan.Zero; pass < 2 * PaxosCluster.Timing.SessionRetention; pass += PaxosCluster.Timing.SessionRetention / 8)
        {
            _cluster.Pass(PaxosCluster.Timing.SessionRetention / 8);
            last = _cluster.Submit(proposer, LargeChange(1, client: client + 1));
        }

        Assert.Equal(ProposalStatus.Decided, last.Status);
    }

    [Fact]
    public void Sessions_of_ten_thousand_nodes_fit_the_limit()
    {
        var value = new RegisterValue
        {
            HistoryId = new HistoryId(PaxosCluster.Incarnation, Guid.Empty, 0),
            Configuration = Configuration.Of(1, _cluster.Ids),
            Position = Position.None,
            Sessions = Sessions.None,
            State = new TableState { Version = new TableVersion(int.MaxValue - (2 * Nodes), uint.MaxValue), Rows = TableState.Empty.Rows },
        };
        var evaluation = new BatchEvaluator(value);
        var (number, stamp) = (int.MaxValue - (2 * Nodes), (long)uint.MaxValue);

        // Sessions of many nodes with real generations, and one with the highest number of unfinished changes.
        for (var node = 1; node <= Nodes; node++)
        {
            Assert.Equal(ChangeOutcome.Applied, evaluation.Run(Insert(node, 1), out _));
        }

        for (var sequence = 2; sequence <= Sessions.MaxOutstanding; sequence++)
        {
            Assert.Equal(ChangeOutcome.Applied, evaluation.Run(Insert(1, (ulong)sequence), out _));
        }

        var (_, after) = evaluation.Finish(default, [], []);
        Assert.InRange(after.Encoded.Length - after.State.Save().Length, after.Sessions.Bytes / 2, MessageLimits.MaxPayloadSize - TableLimits.MaxBytes);

        Change Insert(int node, ulong sequence) => new(
            new ChangeId(PaxosCluster.Life(node, (ulong)DateTimeOffset.UnixEpoch.AddYears(56).ToUnixTimeMilliseconds()), sequence),
            1,
            TableFormat.Encode(new InsertRow(new TableVersion(number++, stamp++), $"{node}.{sequence}", new byte[1], IsTerminal: false, Floor: 0)));
    }

    private static Change LargeChange(ulong sequence, ulong first = 1, int client = 1) =>
        PaxosCluster.Change(client, sequence, $"{client}.{sequence}".PadRight(Large), first);
}
