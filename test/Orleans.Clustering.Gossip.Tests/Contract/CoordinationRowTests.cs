using Gossip.Agreement;
using Gossip.Coordination;
using Gossip.Tables;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>
/// Tests the table row that identifies the register of locks and store. Silos of version 0.1 do not hide it, so they must read it as a dead silo.
/// </summary>
[Real]
public sealed class CoordinationRowTests
{
    private const string Address = "0.0.0.0:0@0";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void Row_reads_as_a_dead_silo_that_no_clean_up_removes()
    {
        var acceptor = new AcceptorId(global::Gossip.NodeId.Parse("11111111111111111111111111111111"), Guid.AllBitsSet);
        var origin = RegisterOrigin.Create(Guid.AllBitsSet, [acceptor]);
        var row = new global::Gossip.TableRow(Address, new StoredRow(CoordinationRow.Write(origin), Stamp: 1, IsTerminal: true));

        var entry = SiloLastSeen.EntryOf(row);
        Assert.Equal(SiloStatus.Dead, entry.Status);
        Assert.Equal(Address, entry.SiloAddress.ToParsableString());
        Assert.True(SiloLastSeen.GetIfDead(row) > DateTimeOffset.UtcNow.AddYears(1000));

        var read = CoordinationRow.Read(row.Value.Span)!;
        Assert.Equal((origin.HistoryId, origin.Configuration), (read.HistoryId, read.Configuration));

        entry.SiloName = "silo";
        Assert.Null(CoordinationRow.Read(SiloRow.Write(entry)));
    }

    /// <summary>The key of the row is the address in it. So silos of this version see the row, as those of version 0.1 do.</summary>
    [Fact]
    public async Task Silos_work_with_a_coordination_row_in_the_table()
    {
        await using var cluster = await SiloCluster.StartAsync(2);
        var table = cluster.Service<global::Gossip.GossipNode>(cluster.Test.Silos[0]).Table;
        var row = CoordinationRow.Write(RegisterOrigin.Create(Guid.AllBitsSet, []));
        while (!await table.InsertRowAsync(Address, row, (await table.ReadAllAsync(Token)).Version, isTerminal: true, Token))
        {
            // A silo wrote first.
        }

        await cluster.Test.StartAdditionalSiloAsync();
        await cluster.AwaitActiveAsync(3);
        await cluster.CallAsync(0, 20);
        Assert.All(cluster.Test.Silos, silo => Assert.Equal(SiloStatus.Dead, cluster.View(silo)[SiloAddress.FromParsableString(Address)]));
    }
}
