using Xunit;

namespace Gossip.Tests.Tables;

/// <summary>The guarantees on a node that is alone.</summary>
[Real]
public sealed class OneNodeTableGuaranteeTests : TableGuarantees
{
    private protected override async Task<ITableCluster> StartAsync(string name, TableOptions options) =>
        await NodeTableCluster.StartAsync(name, options, voters: 1);
}

/// <summary>The guarantees on three nodes, with handles on different ones.</summary>
[Real]
public sealed class ThreeNodeTableGuaranteeTests : TableGuarantees
{
    private protected override async Task<ITableCluster> StartAsync(string name, TableOptions options) =>
        await NodeTableCluster.StartAsync(name, options, voters: 3);
}

/// <summary>The guarantees on three nodes of which the one in charge is killed again and again, with handles on others.</summary>
[Long]
public sealed class KilledProposerTableGuaranteeTests : TableGuarantees
{
    private protected override async Task<ITableCluster> StartAsync(string name, TableOptions options) =>
        await NodeTableCluster.StartAsync(name, options, voters: 3, kills: true);
}
