using Gossip.Tests.Transport;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <content>The cases of Orleans' own <c>MembershipTableTestsBase</c>. Each test has Orleans' name for the case, or gives that name in its summary.</content>
public partial class MembershipTableContract
{
    [Fact]
    public async Task ReadAll_EmptyTable()
    {
        await using var cluster = await StartAsync();
        var table = await cluster.Table(0).ReadAll();

        Assert.Empty(table.Members);
        Assert.Equal(0, table.Version.Version);
        Assert.NotNull(table.Version.VersionEtag);
    }

    [Fact]
    public async Task ReadRow_Insert_Read()
    {
        await using var cluster = await StartAsync();
        var table = cluster.Table(0);
        var empty = (await table.ReadAll()).Version;
        var entry = Entries.New();
        Assert.True(await table.InsertRow(entry, empty.Next()));
        await LosesAsync(table, () => table.InsertRow(entry, empty.Next()));
        await LosesAsync(table, () => table.InsertRow(Entries.New(), empty.Next()));
        await LosesAsync(table, async () => await table.InsertRow(entry, (await table.ReadAll()).Version.Next()));

        var read = await table.ReadRow(entry.SiloAddress);

        Assert.Equal(Entries.Describe(entry), Entries.Describe(Assert.Single(read.Members).Item1));
        Assert.NotNull(read.Members[0].Item2);
        Assert.Equal(1, read.Version.Version);
        Assert.NotEqual(empty.VersionEtag, read.Version.VersionEtag);
        Assert.Empty((await table.ReadRow(Entries.New().SiloAddress)).Members);
    }

    [Fact]
    public async Task ReadAll_Insert_ReadAll()
    {
        await using var cluster = await StartAsync();
        var entry = await InsertAsync(cluster.Table(0));
        var table = await cluster.Table(1).ReadAll();
        Assert.Equal(Entries.Describe(entry), Entries.Describe(Assert.Single(table.Members).Item1));
        Assert.Equal(1, table.Version.Version);
    }

    /// <summary>Orleans' <c>MembershipTable_UpdateRow</c>.</summary>
    [Fact]
    public async Task UpdateRow_succeeds_only_with_the_next_version_and_current_etags()
    {
        await using var cluster = await StartAsync();
        var table = cluster.Table(0);
        for (var round = 1; round < 10; round++)
        {
            var entry = Entries.New();
            entry.SuspectTimes = [Entries.Vote(1, 1), Entries.Vote(2, 2)];
            await InsertAsync(table, entry);
            var stale = await table.ReadAll();
            var etag = stale.TryGet(entry.SiloAddress)!.Item2;
            entry.Status = SiloStatus.Active;
            await LosesAsync(table, () => table.UpdateRow(entry, etag, stale.Version));
            Assert.True(await table.UpdateRow(entry, etag, stale.Version.Next()));
            await LosesAsync(table, () => table.UpdateRow(entry, etag, stale.Version.Next()));
            var now = await table.ReadAll();
            await LosesAsync(table, () => table.UpdateRow(entry, now.TryGet(entry.SiloAddress)!.Item2, stale.Version.Next()));
            Assert.Equal(round, now.Members.Count);
            Assert.Equal(Entries.Describe(entry), Entries.Describe(now.TryGet(entry.SiloAddress)!.Item1));
        }
    }

    /// <summary>Orleans' <c>MembershipTable_UpdateRowInParallel</c>.</summary>
    [Fact]
    public async Task UpdateRow_by_concurrent_writers_loses_no_update()
    {
        const int Workers = 20;
        await using var cluster = await StartAsync();
        var entry = Entries.New();
        var start = (await cluster.Table(0).ReadAll()).Version.Next();
        var inserted = await Task.WhenAll(Enumerable.Range(0, Workers).Select(i => Task.Run(() => cluster.Table(i).InsertRow(entry, start))));
        Assert.Single(inserted, won => won);

        await Task.WhenAll(
            Enumerable.Range(1, Workers - 1).Select(i => Task.Run(() => UpdateAsync(cluster.Table(i), entry.SiloAddress, static row => row.ProxyPort++))));

        var table = await cluster.Table(0).ReadAll();
        Assert.Equal(Workers, table.Version.Version);
        Assert.Equal(entry.ProxyPort + Workers - 1, Assert.Single(table.Members).Item1.ProxyPort);
    }

    /// <summary>Orleans' <c>MembershipTable_UpdateIAmAlive</c>.</summary>
    [Fact]
    public async Task UpdateIAmAlive_changes_only_the_time_and_reaches_other_nodes()
    {
        await using var cluster = await StartAsync();
        var entry = await InsertAsync(cluster.Table(0));
        var before = await cluster.Table(0).ReadAll();
        var time = Entries.Noon.AddMinutes(5).AddTicks(7);

        await cluster.Table(0).UpdateIAmAlive(new MembershipEntry { SiloAddress = entry.SiloAddress, IAmAliveTime = time });

        var after = await cluster.Table(0).ReadAll();
        Assert.Equal(time, after.Members[0].Item1.IAmAliveTime);
        Assert.Equal(DateTimeKind.Utc, after.Members[0].Item1.IAmAliveTime.Kind);
        Assert.Equal(before.Version, after.Version);
        Assert.Equal(before.Members[0].Item2, after.Members[0].Item2);
        Assert.Equal(Entries.Canonical(entry), Entries.Canonical(after.Members[0].Item1));
        await Awaiting.UntilAsync(async () => (await cluster.Table(1).ReadAll()).Members[0].Item1.IAmAliveTime == time); // it comes by gossip
    }

    /// <summary>Orleans' <c>MembershipTable_CleanupDefunctSiloEntries</c>.</summary>
    [Fact]
    public async Task CleanupDefunctSiloEntries_removes_only_old_dead_silos()
    {
        await using var cluster = await StartAsync();
        var table = cluster.Table(0);
        var old = Entries.Noon.AddDays(-10);
        foreach (var status in new[]
        {
            SiloStatus.Created, SiloStatus.Joining, SiloStatus.Active, SiloStatus.ShuttingDown, SiloStatus.Stopping, SiloStatus.Dead,
        })
        {
            var entry = Entries.New(status);
            (entry.StartTime, entry.IAmAliveTime) = (old, old);
            await InsertAsync(table, entry);
        }

        var recent = await InsertAsync(table, Entries.New(SiloStatus.Dead));
        var before = await table.ReadAll();

        await table.CleanupDefunctSiloEntries(new DateTimeOffset(Entries.Noon.AddDays(-7)));

        var after = await table.ReadAll();
        Assert.Equal(6, after.Members.Count); // only the silo that died ten days ago was removed
        Assert.NotNull(after.TryGet(recent.SiloAddress));
        Assert.Equal(before.Version.Version + 1, after.Version.Version);
        await table.CleanupDefunctSiloEntries(new DateTimeOffset(Entries.Noon.AddDays(-7)));
        Assert.Equal(after.Version, (await table.ReadAll()).Version);
    }

    /// <summary>Orleans' <c>MembershipTable_GetGateways</c>.</summary>
    [Fact]
    public async Task GetGateways_returns_only_active_silos_with_a_proxy_port()
    {
        await using var cluster = await StartAsync();
        await using var client = cluster.NewClient();
        await client.Gateways.InitializeGatewayListProvider();
        var entries = Enumerable.Range(91, 10).Select(static generation => Entries.New(generation, SiloStatus.Joining)).ToArray();
        foreach (var index in new[] { 3, 5, 9 })
        {
            entries[index].Status = SiloStatus.Active;
        }

        entries[3].ProxyPort = 0;
        foreach (var entry in entries)
        {
            await InsertAsync(cluster.Table(0), entry);
        }

        var gateways = await client.Gateways.GetGateways();

        Assert.Equal(
            ["gwy.tcp://127.0.0.1:30000/100", "gwy.tcp://127.0.0.1:30000/96"],
            gateways.Select(static uri => uri.ToString()).Order(StringComparer.Ordinal)); // Orleans' contract names no order
    }
}
