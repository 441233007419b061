using Xunit;

namespace Gossip.Tests.Tables;

/// <summary>The guarantees of the client alone: two clients share a register in one process.</summary>
[Real]
public sealed class MemoryTableGuaranteeTests : TableGuarantees
{
    private protected override Task<ITableCluster> StartAsync(string name, TableOptions options) =>
        Task.FromResult<ITableCluster>(new MemoryTableCluster(options));
}
