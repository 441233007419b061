using Gossip.Paxos;
using Gossip.Simulation.Registers;
using Xunit;
using static Gossip.Simulation.Registers.BootstrapSetup;

namespace Gossip.Tests.Paxos;

/// <summary>Which events replace a voter, and which lower the number of voters.</summary>
public sealed class VoterFailureTests
{
    /// <summary>Longer than any wait for a voter.</summary>
    private const int Outage = 70;

    private readonly PaxosEngines _cluster = new(5);

    public enum Failure
    {
        CutLink,
        Partition,
        HostDown,
        HungDisk,
        FailedDisk,
        RefusingFirewall,
    }

    public static TheoryData<Failure, bool> Failures =>
        [.. from failure in Enum.GetValues<Failure>() from isDurable in new[] { true, false } select (failure, isDurable)];

    [Theory]
    [MemberData(nameof(Failures))]
    [Slow]
    public void Failed_voter_keeps_its_seat_without_a_replacement(Failure failure, bool isDurable)
    {
        Start(3, isDurable);
        var before = _cluster[0].Engine.Configuration;

        Fail(2, failure);
        WriteFor(Outage);

        Assert.Equal(before, _cluster[0].Engine.Configuration);
        Assert.NotEqual(TableVoterState.Serving, _cluster[0].Engine.Diagnosis.DiagnoseVoter(Acceptor(2), _cluster.Now).State);
    }

    [Theory]
    [MemberData(nameof(Failures))]
    [Slow]
    public void Failed_voter_is_replaced_when_a_node_arrives(Failure failure, bool isDurable)
    {
        Start(3, isDurable);
        Fail(2, failure);
        WriteFor(Outage);

        _cluster.Start(3, BootstrapPlan.Never, isDurable);
        WriteFor(3);

        Assert.Equal([0, 1, 3], Voters());
    }

    [Theory]
    [InlineData(Failure.HostDown, false, 10)]
    [InlineData(Failure.HostDown, true, 60)]
    [InlineData(Failure.CutLink, true, 10)]
    [InlineData(Failure.HungDisk, true, 10)]
    public void Voter_is_replaced_after_its_time(Failure failure, bool isDurable, int seconds)
    {
        Start(4, isDurable);

        Fail(2, failure);
        WriteFor(seconds - 1);
        Assert.Equal([0, 1, 2], Voters());

        WriteFor(3);
        Assert.Equal([0, 1, 3], Voters());
    }

    [Fact]
    public void Only_spare_node_gets_the_seat_as_soon_as_it_answers()
    {
        Start(4, isDurable: false);
        _cluster.CutLink(0, 3);
        Fail(2, Failure.HostDown);
        WriteFor(10 + 10); // the time of the voter, and of the offer
        Assert.Equal([0, 1, 2], Voters());

        _cluster.Heal();
        WriteFor(3);
        Assert.Equal([0, 1, 3], Voters());
    }

    [Fact]
    public void Two_nodes_write_after_a_cut_link_and_the_death_of_the_coordinator()
    {
        Start(3, isDurable: true);
        _cluster.CutLink(0, 2);
        WriteFor(14);

        _cluster.Kill(0);

        Assert.True(_cluster.Insert(1, "b") && _cluster.Insert(2, "c"));
    }

    [Fact]
    public void Voter_that_returns_within_its_time_is_not_replaced()
    {
        Start(4, isDurable: true);
        var before = _cluster[0].Engine.Configuration;
        _cluster.Kill(2);
        WriteFor(30);
        _cluster.Start(2, Listed(3), isDurable: true);

        _cluster.Run(5);

        Assert.Equal(before, _cluster[0].Engine.Configuration);
    }

    [Fact]
    public void Killed_voter_with_a_data_directory_keeps_its_seat()
    {
        Start(3, isDurable: true);

        _cluster.Kill(2);
        WriteFor(Outage);

        Assert.Equal([0, 1, 2], Voters());
    }

    /// <summary>No node writes meanwhile, so the voters have to look for the proof themselves.</summary>
    [Theory]
    [InlineData(3)]
    [InlineData(9)]
    public void Killed_processes_without_data_directories_shrink_the_voters_to_one(int nodes)
    {
        Start(nodes, isDurable: false);
        for (var node = nodes - 1; node > 0; node--)
        {
            _cluster.Kill(node);
            _cluster.Run(13);
        }

        Assert.Equal([0], Voters());
        Assert.True(_cluster.Insert(0, "a"));
    }

    [Fact]
    public void Proof_of_an_ended_process_does_not_count_for_the_next_one()
    {
        Start(3, isDurable: false);
        _cluster.Kill(2);
        _cluster.Run(3);
        _cluster.Start(2, Listed(3));
        _cluster.Run(5);

        Fail(2, Failure.Partition);
        WriteFor(Outage);

        Assert.Equal([0, 1, 2], Voters());
    }

    [Fact]
    public void Five_voters_stay_when_nodes_fail_and_become_three_when_one_stops_cleanly()
    {
        Start(10, isDurable: true);
        _cluster.Leave(9);
        _cluster.Stop(8);
        _cluster.Stop(4);
        _cluster.Run(Outage);
        Assert.Equal([0, 1, 2, 3, 5], Voters());

        _cluster.Leave(7);
        _cluster.Run(5);

        Assert.Equal([0, 1, 2], Voters());
    }

    [Fact]
    public void Voter_that_stopped_cleanly_loses_its_seat_after_a_minute()
    {
        Start(3, isDurable: true);

        _cluster.Leave(2);
        _cluster.Run(58);
        Assert.Equal([0, 1, 2], Voters());

        _cluster.Run(5);
        Assert.Equal([0], Voters());
    }

    [Fact]
    public void Voter_that_restarts_without_a_vote_loses_its_seat()
    {
        Start(3, isDurable: true);

        _cluster.Start(2, Listed(3), isDurable: true, offersSeat: false);
        _cluster.Run(3);

        Assert.Equal([0], Voters());
    }

    [Fact]
    public void Removed_voter_loses_its_seat_at_once_and_may_vote_again_later()
    {
        Start(3, isDurable: true);
        _cluster.Stop(2);
        _cluster.Run(1);

        Remove(2, caller: 1);
        Assert.Equal([0], Voters());

        _cluster.Start(2, Listed(3), isDurable: true);
        _cluster.Run(3);
        Assert.Equal([0, 1, 2], Voters());
    }

    [Fact]
    public void Removal_without_a_replacement_turns_five_voters_into_three()
    {
        Start(9, isDurable: true);
        for (var node = 4; node < 9; node++)
        {
            _cluster.Stop(node);
        }

        _cluster.Run(Outage);
        Assert.Equal([0, 1, 2, 3, 4], Voters());

        Remove(4, caller: 1);

        Assert.Equal([0, 1, 2], Voters());
    }

    [Fact]
    public void Removal_reaches_a_coordinator_that_is_not_a_voter()
    {
        Start(4, isDurable: true);
        _cluster[0].Engine.OfferVote(_cluster.Now, offers: false);
        _cluster.Run(5);
        Assert.True(_cluster.Insert(1, "a") && _cluster[0].Engine is { IsLeading: true, IsVoter: false });
        _cluster.Stop(3);
        _cluster.Run(1);

        Remove(3, caller: 1);

        Assert.Equal([1], Voters());
    }

    [Fact]
    public void Removal_of_a_serving_voter_has_no_effect_now_or_later()
    {
        Start(3, isDurable: true);

        Remove(2, caller: 1);
        _cluster.Run(5);
        _cluster.Stop(2);
        _cluster.Run(Outage);

        Assert.Equal([0, 1, 2], Voters());
    }

    /// <summary>Starts nodes. Nodes 0 to 2 are voters, and node 0 is the coordinator.</summary>
    private void Start(int nodes, bool isDurable)
    {
        for (var node = 0; node < nodes; node++)
        {
            _cluster.Start(node, node < 3 ? Listed(3) : BootstrapPlan.Never, isDurable);
        }

        _cluster.Run(10);
        Assert.True(_cluster.Insert(0, "first"));
        Assert.True(_cluster[0].Engine.IsLeading);
        Assert.Equal(Enumerable.Range(0, VoterPolicy.SizeFor(nodes)), Voters());
    }

    private void Fail(int node, Failure failure)
    {
        switch (failure)
        {
            case Failure.CutLink:
                _cluster.CutLink(0, node);
                break;
            case Failure.Partition:
                _cluster.Cut([node], [0, 1, 3]);
                break;
            case Failure.HostDown:
                _cluster.Stop(node);
                break;
            case Failure.HungDisk:
                _cluster[node].HasHungDisk = true;
                break;
            case Failure.FailedDisk:
                _cluster[node].Engine.OnStorageFailed(_cluster.Now);
                break;
            case Failure.RefusingFirewall:
                _cluster[node].RefusesConnections = true; // gossip still reaches the node
                break;
        }
    }

    private void WriteFor(int seconds)
    {
        for (var end = _cluster.Now + TimeSpan.FromSeconds(seconds); _cluster.Now < end; _cluster.Run(0.5))
        {
            Assert.Equal(ClientStatus.Done, _cluster.Change(0, default).Status);
        }
    }

    private void Remove(int node, int caller)
    {
        Assert.True(_cluster[caller].Engine.RequestRemoval(Acceptor(node).Node));
        _cluster[caller].Drain();
        _cluster.Run(2);
    }

    private int[] Voters() => [.. _cluster.Members.Keys.Where(node => _cluster[0].Engine.Configuration!.HasVoterOn(Acceptor(node).Node))];
}
