using Gossip.Caching;
using Gossip.Tests.Wire;
using Xunit;
using static Gossip.Caching.MembershipState;

namespace Gossip.WebFarm.Tests.Caching;

/// <summary>Runs two state machines, and checks each change of state against the table in the internals.</summary>
public sealed class CacheMembershipTests
{
    private readonly List<string[]> _rows = [.. RepositoryFile.ReadTable("docs/internals/feature-internals.md", "| Cache state | Event | Next |")];
    private readonly CacheMembership _first = new(new(new NodeId((UInt128)1), 1), application: 0, copies: 2);
    private readonly CacheMembership _second = new(new(new NodeId((UInt128)2), 1), application: 0, copies: 2);
    private readonly Queue<(NodeInstance From, NodeInstance To, NodeStatus Status)> _inFlight = [];
    private readonly List<MembershipState> _statesOfFirst = [];
    private TimeSpan _now = TimeSpan.FromMinutes(1);

    [Fact]
    public void Internals_list_all_states() =>
        Assert.Equal(Enum.GetNames<MembershipState>(), _rows.SelectMany(static row => row[0].Split(", ")).Select(static name => name.Trim('`')).Distinct());

    [Fact]
    public void Hand_over_passes_through_leaving_without_a_disconnection()
    {
        Run(_first);
        Run(_first, _second);
        _first.StartHandOver();
        Run(_first, _second);

        Assert.Equal([Member, Leaving, NonMember], _statesOfFirst);
        Assert.Equal(LeaveReason.HandedOver, _first.LastLeaveReason);
        Assert.Equal(0, _first.Disconnections);
        Assert.Equal(Member, _second.State);
    }

    private void Run(params CacheMembership[] nodes)
    {
        for (var heartbeat = 0; heartbeat < 20; heartbeat++)
        {
            _now += CacheTiming.Heartbeat;
            foreach (var node in nodes)
            {
                Step(node, () =>
                {
                    node.OnClusterView(nodes.Except([node]).Select(static other => other.Self), static _ => GossipPresence.Running, isAlone: nodes.Length == 1);
                    node.OnHeartbeat(writes: 0);
                    node.OnPoolRan();
                    node.OnCopied(node.Table?.Id ?? 0);
                });
            }

            for (var count = 0; count < 200 && _inFlight.TryDequeue(out var message); count++)
            {
                var receiver = nodes.Single(node => node.Self == message.To);
                Step(receiver, () => receiver.OnStatus(message.From, message.Status));
            }
        }
    }

    private void Step(CacheMembership node, Action report)
    {
        var before = node.State;
        node.Begin(_now);
        report();
        node.End().ForEach(sent => _inFlight.Enqueue((node.Self, sent.To, sent.Status)));
        if (node.State == before)
        {
            return;
        }

        Assert.Contains(_rows, row => row[0].Contains($"`{before}`", StringComparison.Ordinal) && row[2].Contains($"`{node.State}`", StringComparison.Ordinal));
        if (node == _first)
        {
            _statesOfFirst.Add(node.State);
        }
    }
}
