using Gossip.Simulation;
using Gossip.Swim;
using Xunit;

namespace Gossip.Tests.Swim.Membership;

/// <summary>Engines in virtual time, behind firewalls that drop only datagrams.</summary>
public sealed class DatagramPathsTests
{
    private const int Many = 40;

    /// <summary>A probe interval, a probe, a check of 2.4 s and a rumour. It is a small part of the time between two probes of one of many members.</summary>
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(6);

    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData(2, true, true)]
    [InlineData(2, true, false)]
    [InlineData(Many, true, true)]
    [InlineData(Many, true, false)]
    [InlineData(Many, false, true)]
    public void Node_behind_a_firewall_uses_connections_until_it_opens(int nodes, bool inbound, bool outbound)
    {
        var world = Start(nodes);
        var walled = world.Nodes[^1];
        world.Network.DropsDatagrams = (from, to) => (inbound && to == walled.Index) || (outbound && from == walled.Index);
        world.RunFor(Soon);
        Assert.All(world.Nodes.SkipLast(1), other => Assert.True(Sees(other, walled).StreamOnly && Sees(walled, other).StreamOnly));
        Assert.All(world.Nodes.SkipLast(1), other => Assert.True(nodes == 2 || !other.Self.StreamOnly));
        AssertGossipArrives(world, walled, world.Nodes[0]);

        var incarnation = walled.Self.Incarnation;
        world.RunFor(Minute);
        Assert.Equal(incarnation, walled.Self.Incarnation);

        world.Network.Heal();
        world.RunFor(Soon);
        Assert.Equal(0, Blocked(world));
    }

    [Fact]
    public void Node_is_no_longer_cut_off_when_the_only_other_one_has_left()
    {
        var world = Start(2);
        world.Network.DropsDatagrams = static (_, _) => true;
        world.RunFor(Soon);
        Assert.True(world.Nodes[0].Self.StreamOnly);

        world.Leave(world.Nodes[1]);
        world.RunFor(Soon);
        Assert.False(world.Nodes[0].Self.StreamOnly);
    }

    [Fact]
    public void Path_in_use_is_checked_before_its_probe_is_due()
    {
        var world = Start(Many);
        var sender = world.Nodes[0];
        world.Network.DropsDatagrams = static (from, to) => from == 0 && to % 4 == 1;
        world.RunFor(TimeSpan.FromSeconds(1.1)); // an answer that is younger than a second counts as a check
        foreach (var target in world.Nodes)
        {
            sender.Engine!.OnDatagramsUsed(sender.At(world), target.Endpoint);
            world.AfterCall(sender);
        }

        world.RunFor(Soon);
        Assert.All(world.Nodes, target => Assert.Equal(target.Index % 4 == 1, Sees(sender, target).StreamOnly));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(10)]
    public void Two_sites_keep_datagrams_within_each(int firstSite)
    {
        var world = Start(20);
        world.Network.DropsDatagrams = (from, to) => from < firstSite != to < firstSite;
        world.RunFor(Soon * 2);
        AssertGossipArrives(world, world.Nodes[0], world.Nodes[^1]);
        world.RunFor(Minute);
        var incarnations = world.Nodes.Select(static node => node.Self.Incarnation).ToArray();
        world.RunFor(Minute);
        Assert.Equal(incarnations, world.Nodes.Select(static node => node.Self.Incarnation));
        Assert.All(world.Nodes, node => Assert.All(
            world.Nodes, other => Assert.Equal(world.Network.DropsDatagrams(node.Index, other.Index), Sees(node, other).StreamOnly)));
    }

    [Fact]
    public void Lost_packets_pauses_and_crashes_block_no_path()
    {
        var world = Start(8);
        world.FalseDeathsForbidden = false;
        world.Network.Conditions = world.Network.Conditions with { Loss = 0.15 };
        for (var second = 0; second < 120; second++)
        {
            // A check is running when the member stops.
            var (observer, victim) = (world.Nodes[0], world.Nodes[1 + (second / 20)]);
            if (second % 20 == 0)
            {
                observer.Engine!.OnDatagramsUsed(observer.At(world), victim.Endpoint);
                world.AfterCall(observer);
                if (second % 40 == 0)
                {
                    world.Crash(victim, silently: second == 0);
                }
                else
                {
                    world.Pause(victim);
                    world.After(TimeSpan.FromSeconds(3), () => world.Resume(victim));
                }
            }

            world.RunFor(TimeSpan.FromSeconds(1));
            Assert.Equal(0, Blocked(world));
        }
    }

    [Fact]
    public void Path_that_loses_most_datagrams_stays_blocked()
    {
        var world = Start(2);
        world.Network.DropsDatagrams = static (_, _) => true;
        world.RunFor(Soon);
        var sent = 0;
        world.Network.DropsDatagrams = (_, _) => ++sent % 5 == 0;
        for (var step = 0; step < 100; step++)
        {
            world.RunFor(TimeSpan.FromSeconds(0.2));
            Assert.True(Sees(world.Nodes[0], world.Nodes[1]).StreamOnly);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Crash_is_detected_in_time_by_a_node_that_cannot_send_datagrams(bool silently)
    {
        var world = Start(2);
        var (observer, victim) = (world.Nodes[0], world.Nodes[1]);
        world.Network.Trouble(observer.Index, SendTrouble.Refused);
        world.RunFor(Minute);
        Assert.Equal(0, observer.Engine!.AwarenessScore);

        world.Crash(victim, silently);
        world.RunFor(ProtocolTiming.Lan.DetectionBound(2));
        Assert.Equal(MemberState.Dead, Sees(observer, victim).State);
    }

    [Fact]
    public void Late_answer_on_a_connection_lets_the_member_refute()
    {
        var (a, b) = (EngineHarness.Started('a', 'b'), EngineHarness.Started('b', 'a'));
        while (a.Member('b').State != MemberState.Suspect)
        {
            a.Advance(a.Options.Timing.ProbeTimeout / 4);
        }

        a.ExchangeStreams(b); // drops all datagrams
        Assert.Equal(MemberState.Alive, a.Member('b').State);
    }

    private static SimWorld Start(int nodes)
    {
        var conditions = new LinkConditions { Latency = TimeSpan.FromMilliseconds(1), LatencySpread = TimeSpan.FromMilliseconds(5) };
        var world = new SimWorld(new SimSetup { Seed = 1, Nodes = nodes, Timing = ProtocolTiming.Lan, Conditions = conditions });
        ClusterScript.WarmUp(world);
        world.FalseDeathsForbidden = true;
        return world;
    }

    private static Member Sees(SimNode node, SimNode other) => node.Engine!.Table.All.Single(member => member.Id == other.Id);

    private static int Blocked(SimWorld world) => world.Nodes.Sum(static node => node.Engine!.Table.All.Count(static member => member.StreamOnly));

    /// <summary>Demands that broadcasts and changes of metadata reach all nodes.</summary>
    private static void AssertGossipArrives(SimWorld world, params SimNode[] origins)
    {
        var expected = world.Counts[Fault.BroadcastReceived] + (origins.Length * (world.Nodes.Count - 1));
        foreach (var origin in origins)
        {
            Assert.Equal(BroadcastOutcome.Accepted, origin.Engine!.TryBroadcast(origin.At(world), BitConverter.GetBytes((long)origin.Index + 1)));
            world.AfterCall(origin);
            Gossip.Simulation.LocalMetadata.Change(world, origin);
        }

        world.RunFor(Soon);
        Assert.Equal(expected, world.Counts[Fault.BroadcastReceived]);
        Assert.All(origins, origin => Assert.All(world.Nodes, node => Assert.Equal(origin.Self.Metadata.Version, Sees(node, origin).Metadata.Version)));
    }
}
