using System.Net;
using System.Text;
using Gossip;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tests a table that holds rows of the application beside those of silos.</summary>
[Real]
public sealed class ApplicationRowTests
{
    /// <summary>The last two resemble rows of silos: a protobuf message that starts with its key, and a key that is a silo's address.</summary>
    private static readonly (string Key, byte[] Value)[] Rows =
    [
        ("empty", []),
        ("copy", SiloRow.Write(Entries.New(SiloStatus.Dead))),
        ("ann@example", [0x0A, 11, .. "ann@example"u8]),
        ("10.0.0.1:80@5", Encoding.UTF8.GetBytes("text")),
    ];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Silos_join_and_serve_clients_beside_application_rows()
    {
        await using var cluster = await SiloCluster.StartAsync(2);
        await InsertRowsAsync(cluster.Service<GossipNode>(cluster.Test.Silos[0]).Table);

        await cluster.Test.StartAdditionalSiloAsync();
        await cluster.AwaitActiveAsync(3);
        await cluster.CallAsync(0, 20);

        Assert.All(cluster.Test.Silos, silo => Assert.Equal(3, cluster.View(silo).Count));
    }

    [Fact]
    public async Task Orleans_neither_sees_nor_removes_application_rows()
    {
        await using var cluster = await Providers.StartAsync(1);
        await using var client = cluster.NewClient();
        var (orleans, table) = (cluster.Table(0), cluster.Handle(0).Node.Table);
        await InsertRowsAsync(table);
        var active = Entries.New(SiloStatus.Active);
        active.SiloAddress = SiloAddress.New(IPAddress.IPv6Loopback, 11111, 1);
        foreach (var entry in new[] { active, Entries.New(SiloStatus.Dead) })
        {
            Assert.True(await orleans.InsertRow(entry, (await orleans.ReadAll()).Version.Next()));
        }

        Assert.Equal(2, (await orleans.ReadAll()).Members.Count);
        Assert.Single(await client.Gateways.GetGateways());

        await orleans.CleanupDefunctSiloEntries(DateTimeOffset.MaxValue);
        Assert.Equal(active.SiloAddress, Assert.Single((await orleans.ReadAll()).Members).Item1.SiloAddress);

        await orleans.DeleteMembershipTableEntries(cluster.Name);
        Assert.Equal(Rows.Select(row => row.Key).Order(StringComparer.Ordinal), (await table.ReadAllAsync(Token)).Rows.Select(row => row.Key));
    }

    [Fact]
    public async Task Application_removes_its_own_rows_and_spares_those_of_running_silos()
    {
        await using var cluster = await Providers.StartAsync(1);
        var (orleans, table) = (cluster.Table(0), cluster.Handle(0).Node.Table);
        await InsertRowsAsync(table);
        var active = Entries.New(SiloStatus.Active);
        Assert.True(await orleans.InsertRow(active, (await orleans.ReadAll()).Version.Next()));

        await table.CleanupDefunctAsync(DateTimeOffset.MaxValue, static _ => DateTimeOffset.UnixEpoch, TableCleanupScope.All, Token);
        await table.DeleteAllAsync(Token);

        Assert.Equal(SiloRow.KeyOf(active.SiloAddress), Assert.Single((await table.ReadAllAsync(Token)).Rows).Key);
    }

    [Fact]
    public async Task Table_that_the_application_has_filled_is_degraded_and_still_takes_silos()
    {
        await using var cluster = await SiloCluster.StartAsync(2);
        var node = cluster.Service<GossipNode>(cluster.Test.Silos[0]);
        foreach (var size in new[] { 64 * 1024, 4096, 256, 0 })
        {
            await Assert.ThrowsAsync<TableLimitException>(() => FillAsync(node.Table, size));
        }

        await cluster.Test.StartAdditionalSiloAsync();

        await cluster.AwaitActiveAsync(3);
        var health = await cluster.Service<HealthCheckService>(cluster.Test.Silos[0]).CheckHealthAsync(Token);
        Assert.Equal(HealthStatus.Degraded, health.Entries["gossip"].Status);
        Assert.Contains("Remove rows", health.Entries["gossip"].Description, StringComparison.Ordinal);

        static async Task FillAsync(ITableClient table, int size)
        {
            for (var row = 0; ; row++)
            {
                await InsertAsync(table, $"{size}-{row}", new byte[size]);
            }
        }
    }

    [Fact]
    public async Task Silo_row_of_a_later_format_is_an_error_and_not_overlooked()
    {
        await using var cluster = await Providers.StartAsync(1);
        var entry = Entries.New();
        var row = SiloRow.Write(entry);
        row[0]++;
        await InsertAsync(cluster.Handle(0).Node.Table, SiloRow.KeyOf(entry.SiloAddress), row);

        var error = await Assert.ThrowsAsync<InvalidDataException>(cluster.Table(0).ReadAll);

        Assert.Contains("Upgrade all silos", error.Message, StringComparison.Ordinal);
    }

    private static async Task InsertRowsAsync(ITableClient table)
    {
        foreach (var (key, value) in Rows)
        {
            await InsertAsync(table, key, value);
        }
    }

    private static async Task InsertAsync(ITableClient table, string key, byte[] value)
    {
        while (!await table.InsertRowAsync(key, value, (await table.ReadAllAsync(Token)).Version, isTerminal: true, Token))
        {
            // A silo wrote first.
        }
    }
}
