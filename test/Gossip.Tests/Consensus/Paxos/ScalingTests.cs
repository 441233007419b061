using Gossip.Simulation.Registers;
using Xunit;
using static Gossip.Simulation.Registers.BootstrapSetup;

namespace Gossip.Tests.Paxos;

/// <summary>Tests how <c>PaxosEngine</c> keeps the table when nodes shut down in order and start again.</summary>
public sealed class ScalingTests
{
    private readonly PaxosEngines _cluster = new(3);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Table_survives_scaling_from_three_nodes_to_one_and_back(bool isDurable)
    {
        Start(isDurable, 0, 1, 2);
        Assert.True(_cluster.Insert(0, "a"));

        Leave(2, 1);
        Assert.True(_cluster.Insert(0, "b"));
        Assert.Single(Voters(0));

        Start(isDurable, 1, 2);
        Assert.Equal("a b", _cluster.Keys(2));
        Assert.Equal(3, Voters(0).Length);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Slow]
    public void Table_moves_to_three_new_nodes_when_the_first_three_leave(bool isDurable)
    {
        Start(isDurable, 0, 1, 2);
        Assert.True(_cluster.Insert(0, "a"));
        Start(isDurable, 3, 4, 5);

        Leave(0, 1, 2);
        _cluster.Run(70); // beyond the time that a stopped node with a data directory is waited for

        Assert.Equal("a", _cluster.Keys(3));
        Assert.Equal([Acceptor(3).Node, Acceptor(4).Node, Acceptor(5).Node], Voters(4));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Stopping_voter_is_replaced_within_two_seconds(bool isDurable)
    {
        Start(isDurable, 0, 1, 2);

        Leave(2, 1);

        Assert.All(_cluster.Shutdowns, shutdown => Assert.InRange(shutdown.Seconds, 0, 2));
        Assert.Equal([Acceptor(0).Node], Voters(0));
    }

    [Fact]
    public void Rolling_restart_with_data_directories_keeps_the_same_voters()
    {
        Start(isDurable: true, 0, 1, 2);
        var before = _cluster[0].Engine.Configuration;
        foreach (var node in new[] { 0, 1, 2 })
        {
            Leave(node);
            Assert.True(_cluster.Insert((node + 1) % 3, $"{node}"));
            Start(isDurable: true, node);
        }

        Assert.Equal(before, _cluster[0].Engine.Configuration);
        Assert.Equal("0 1 2", _cluster.Keys(0));
    }

    [Fact]
    public void Third_node_keeps_the_table_when_two_stop_at_the_same_time()
    {
        Start(isDurable: true, 0, 1, 2);

        _cluster.Leave(0);
        _cluster.Leave(2);
        _cluster.Run(5);

        Assert.Equal((false, false), (_cluster[0].IsUp, _cluster[2].IsUp));
        Assert.True(_cluster.Insert(1, "a"));
    }

    [Fact]
    public void Only_voter_that_stops_right_after_a_restart_of_all_waits_for_the_others()
    {
        Start(isDurable: true, 0, 1, 2);
        Assert.True(_cluster.Insert(0, "a"));
        Leave(1, 2);
        Leave(0);
        foreach (var node in new[] { 0, 1, 2 })
        {
            _cluster.Start(node, Expected(3), isDurable: true);
            _cluster.Meet(node, afterSeconds: 1);
        }

        Leave(0);

        Assert.Equal("a", _cluster.Keys(1));
    }

    [Fact]
    [Slow]
    public void Table_survives_a_stop_of_all_voters_at_the_same_time()
    {
        Start(isDurable: true, 0, 1, 2);
        Assert.True(_cluster.Insert(0, "a"));

        foreach (var node in new[] { 0, 1, 2 })
        {
            _cluster.Leave(node);
        }

        _cluster.Run(5);
        Assert.DoesNotContain(_cluster.Members.Values, member => member.IsUp);
        Start(isDurable: true, 0, 2); // any two of them are enough
        Assert.Equal("a", _cluster.Keys(2));
    }

    [Fact]
    public void Table_without_data_directories_is_lost_when_all_nodes_stop()
    {
        Start(isDurable: false, 0, 1, 2);
        Assert.True(_cluster.Insert(0, "a"));
        Leave(2, 1, 0);

        Start(isDurable: false, 0, 1, 2);

        Assert.Equal("", _cluster.Keys(0));
    }

    [Fact]
    [Slow]
    public void Nonvoters_that_start_first_create_no_second_table()
    {
        Start(isDurable: true, 0, 1, 2);
        Start(isDurable: true, 3, 4, 5);
        Assert.True(_cluster.Insert(5, "a"));
        Leave(5, 4, 3, 2, 1, 0);
        var first = Enumerable.Range(0, 3).Select(node => (node, _cluster.Members[node])).ToList();
        first.ForEach(member => _cluster.Members.Remove(member.node)); // no member remembers them

        Start(isDurable: true, 3, 4, 5);
        Assert.Null(_cluster.Read(3, 1));
        first.ForEach(member => _cluster.Members.Add(member.node, member.Item2));
        Start(isDurable: true, 2, 1, 0);

        Assert.Equal("a", _cluster.Keys(3));
    }

    [Fact]
    public void Stop_after_a_restart_of_all_allows_for_a_voter_that_left_for_good()
    {
        Start(isDurable: true, 0, 1, 2);
        Start(isDurable: true, 3);
        Leave(0);
        _cluster.Run(70);
        Start(isDurable: true, 0);
        Assert.Equal([Acceptor(1).Node, Acceptor(2).Node, Acceptor(3).Node], Voters(0));
        Leave(3);

        _cluster.Members.Remove(3); // no node that starts again knows it
        foreach (var node in new[] { 0, 1, 2 })
        {
            _cluster.Stop(node);
        }

        Start(isDurable: true, 0, 1, 2);
        Assert.True(_cluster.Insert(0, "a"));
        Leave(2);
        Assert.True(_cluster.Insert(0, "b"));
        Leave(1);
        Assert.True(_cluster.Insert(0, "c"));
    }

    /// <summary>All nodes have the same options, as in one description of a deployment: three of them make the first table.</summary>
    private void Start(bool isDurable, params int[] nodes)
    {
        foreach (var node in nodes)
        {
            _cluster.Start(node, Expected(3), isDurable);
        }

        _cluster.Run(10);
    }

    /// <summary>One after the other.</summary>
    private void Leave(params int[] nodes)
    {
        foreach (var node in nodes)
        {
            _cluster.Leave(node);
            _cluster.Run(4);
            Assert.False(_cluster[node].IsUp);
        }
    }

    private NodeId[] Voters(int node) => [.. _cluster[node].Engine.Configuration!.Acceptors.Select(seat => seat.Node)];
}
