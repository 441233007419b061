using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Simulation.Registers;
using Xunit;
using static Gossip.Simulation.Registers.BootstrapSetup;

namespace Gossip.Tests.Paxos;

/// <summary>Disks of several nodes fill up at the same time, because their logs are alike, and have space again later.</summary>
public sealed class FullDiskTests
{
    private const int Nodes = 3;

    private readonly PaxosEngines _cluster = new(7);

    [Fact]
    public void Table_resumes_when_all_full_disks_have_space_again()
    {
        for (var node = 0; node < Nodes; node++)
        {
            _cluster.Start(node, Listed(Nodes), isDurable: true);
        }

        _cluster.Run(10);
        Assert.True(_cluster.Insert(0, "before"));
        var historyId = _cluster[0].Engine.HistoryId;

        ForAll(static (engine, now) => engine.OnStorageFailed(now, "the disk is full"));
        _cluster.Run(100);
        Assert.Null(_cluster.Read(1));
        Assert.Contains("the disk is full", _cluster[1].Engine.Diagnosis.DescribeUnavailability(_cluster.Now), StringComparison.Ordinal);

        ForAll(static (engine, now) => engine.OnStorageRecovered(now));
        _cluster.Run(10);
        Assert.Equal(historyId, _cluster[2].Engine.HistoryId);
        Assert.True(_cluster.Insert(2, "after"));
        Assert.Equal("after before", _cluster.Keys(1));
    }

    private void ForAll(Action<PaxosEngine, Instant> change)
    {
        for (var node = 0; node < Nodes; node++)
        {
            change(_cluster[node].Engine, _cluster.Now);
        }
    }
}
