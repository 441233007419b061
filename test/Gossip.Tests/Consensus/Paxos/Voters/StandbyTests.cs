using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Simulation.Registers;
using Gossip.Tables;
using Xunit;
using static Gossip.Simulation.Registers.BootstrapSetup;

namespace Gossip.Tests.Paxos;

/// <summary>Two nodes: node 0 is the only voter, and node 1 never reads or writes.</summary>
public sealed class StandbyTests
{
    private readonly PaxosEngines _cluster = new(2);

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, false)]
    public void Recovery_on_the_second_node_loses_at_most_the_last_second(bool isDurable, bool restarts)
    {
        Start(isDurable);
        List<(Instant At, string Key)> written = [];
        foreach (var pause in new[] { 0, 3, 0.01, 0.2, 0.7, 5, 1, 0 })
        {
            var key = $"{written.Count}";
            Assert.True(_cluster.Insert(0, key));
            written.Add((_cluster.Now, key));
            _cluster.Run(pause);
        }

        var lostAt = _cluster.Now;
        _cluster.Stop(0);
        if (restarts)
        {
            _cluster.Members.Remove(0); // no running node remembers it
            _cluster.Start(1, BootstrapPlan.Never, isDurable);
        }

        _cluster.Run(1);
        _cluster.Recover(1);
        _cluster.Run(5);

        Assert.Null(Assert.Single(_cluster.Surveys).Refusal);
        Assert.Empty(written.Where(row => lostAt - row.At >= TimeSpan.FromSeconds(1)).Select(row => row.Key).Except(_cluster.Read(1)!.Rows.Keys));
    }

    [Fact]
    public void Second_node_stores_each_change_within_a_second_and_nothing_while_idle()
    {
        Start(isDurable: true);
        for (var row = 1; row <= 10; row++)
        {
            _cluster.Run(0.13 * row);
            Assert.True(_cluster.Insert(0, $"{row}"));
            _cluster.Run(1);
            Assert.Equal(row, StoredRows());
            Assert.True(_cluster[1].Disk.Records.Last() is AcceptRecord { Delta.Full: null });
        }

        var records = _cluster[1].Disk.Count;
        _cluster.Run(30);

        Assert.Equal(records, _cluster[1].Disk.Count);
    }

    [Fact]
    public void Second_node_catches_up_after_a_cut_and_after_three_voters_became_one()
    {
        Start(isDurable: true);
        _cluster.Cut([0], [1]);
        Assert.True(_cluster.Insert(0, "a"));
        _cluster.Run(20);
        _cluster.Heal();
        _cluster.Run(1);
        Assert.Equal(1, StoredRows());

        _cluster.Start(2, BootstrapPlan.Never, isDurable: true);
        _cluster.Run(5);
        Assert.True(_cluster[1].Engine.IsVoter);
        _cluster.Leave(2);
        _cluster.Run(65);
        Assert.True(_cluster.Insert(0, "b"));
        _cluster.Run(1);

        Assert.Equal((false, 2), (_cluster[1].Engine.IsVoter, StoredRows()));
    }

    [Fact]
    public void Second_node_with_a_hanging_disk_collects_no_backlog_and_delays_no_write()
    {
        Start(isDurable: true);
        _cluster[1].HasHungDisk = true;
        for (var row = 0; row < 5; row++)
        {
            Assert.True(_cluster.Insert(0, $"{row}"));
            _cluster.Run(1);
        }

        Assert.Single(((TableState)_cluster[1].Engine.Acceptor.Value!.State).Rows);
    }

    [Fact]
    public void Node_that_does_not_vote_keeps_no_copy()
    {
        Start(isDurable: true, votes: false);

        Assert.Null(_cluster[1].Engine.Acceptor.Value);
    }

    private void Start(bool isDurable, bool votes = true)
    {
        _cluster.Start(0, Plan(BootstrapMode.Alone), isDurable);
        _cluster.Start(1, BootstrapPlan.Never, isDurable, votes);
        _cluster.Run(10);
        Assert.Equal([Acceptor(0)], _cluster[1].Engine.Configuration!.Acceptors);
    }

    private int StoredRows() => ((TableState)Gossip.Paxos.Acceptor.Restore(Acceptor(1), _cluster[1].Disk.Records).Value!.State).Rows.Count;
}
