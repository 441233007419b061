using Xunit;

namespace Gossip.Tests.Tables;

/// <summary>The coordinator is killed several times. Writes continue, and each is applied once.</summary>
[Real]
public sealed class CoordinatorDeathTests
{
    private const int Deaths = 4;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Writes_of_a_member_survive_repeated_coordinator_crashes()
    {
        await using var cluster = await NodeTableCluster.StartAsync("killed", new TableOptions(), voters: 3, kills: true);
        await WriteThroughDeathsAsync(cluster, await cluster.HandleAsync(0));
    }

    [Fact]
    public async Task Writes_of_a_client_survive_repeated_coordinator_crashes()
    {
        await using var cluster = await NodeTableCluster.StartAsync("killed-client", new TableOptions(), voters: 3, kills: true);
        await WriteThroughDeathsAsync(cluster, cluster.Client!.Table);
    }

    private static async Task WriteThroughDeathsAsync(NodeTableCluster cluster, ITableClient table)
    {
        var client = new PatientTableClient(table, cluster);
        Assert.True(await client.InsertRowAsync("row", new byte[] { 0 }, (await client.ReadAllAsync(Token)).Version, isTerminal: false, Token));
        var writes = 0;
        while (cluster.Kills < Deaths)
        {
            var read = await client.ReadAllAsync(Token);
            Assert.Equal(writes + 1, read.Version.Number);
            Assert.True(await client.UpdateRowAsync("row", BitConverter.GetBytes(++writes), read.Rows[0].Etag, read.Version, isTerminal: false, Token));
        }

        Assert.Equal(writes + 1, (await new PatientTableClient(await cluster.HandleAsync(1), cluster).ReadAllAsync(Token)).Version.Number);
    }
}
