using Gossip.Tests.Node;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>
/// Tests the contract of Orleans for membership tables, with the test names and numbers of Orleans' own suites. The handles are on different nodes.
/// </summary>
[Real]
public partial class MembershipTableContract
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private static Task<LocalCluster> StartAsync() => Providers.StartAsync(nodes: 3);

    /// <summary>Orleans never does it. The documentation of UpdateRow lists what makes an update fail, and a dead row is not among it.</summary>
    [Fact]
    public async Task Update_with_current_tokens_replaces_a_dead_row()
    {
        await using var cluster = await StartAsync();
        var entry = await InsertAsync(cluster.Table(0), Entries.New(SiloStatus.Dead));
        var read = await cluster.Table(1).ReadAll();
        entry.Status = SiloStatus.Active;

        Assert.True(await cluster.Table(1).UpdateRow(entry, read.Members[0].Item2, read.Version.Next()));
        await LosesAsync(cluster.Table(0), () => cluster.Table(1).UpdateRow(entry, read.Members[0].Item2, read.Version.Next()));
        await cluster.Table(0).CleanupDefunctSiloEntries(new DateTimeOffset(Entries.Noon.AddDays(1)));
        var after = await cluster.Table(0).ReadAll();
        Assert.Equal(read.Version.Version + 1, after.Version.Version);
        Assert.Equal(Entries.Describe(entry), Entries.Describe(Assert.Single(after.Members).Item1));
    }

    [Fact]
    public async Task Methods_with_and_without_cancellation_use_one_table()
    {
        await using var cluster = await StartAsync();
        var table = cluster.Table(0);
        var entry = Entries.New();
        Assert.True(await table.InsertRowAsync(entry, (await table.ReadAllAsync(Token)).Version.Next(), Token));
        entry.Status = SiloStatus.Dead;
        var read = await table.ReadRowAsync(entry.SiloAddress, Token);
        Assert.True(await table.UpdateRowAsync(entry, read.Members[0].Item2, read.Version.Next(), Token));
        await table.UpdateIAmAliveAsync(new MembershipEntry { SiloAddress = entry.SiloAddress, IAmAliveTime = Entries.Noon.AddMinutes(1) }, Token);
        Assert.Equal(
            (2, Entries.Noon.AddMinutes(1)),
            (read = await table.ReadAll()) is { } all ? (all.Version.Version, all.Members[0].Item1.IAmAliveTime) : default);
        await table.CleanupDefunctSiloEntriesAsync(new DateTimeOffset(Entries.Noon.AddDays(1)), Token);
        Assert.Empty((await table.ReadAll()).Members);
        await table.DeleteMembershipTableEntriesAsync(cluster.Name, Token);

        var current = (await table.ReadAll()).Version;
        var given = new CancellationToken(canceled: true);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => table.ReadAllAsync(given));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => table.InsertRowAsync(Entries.New(), current.Next(), given));
    }

    private static async Task<MembershipEntry> InsertAsync(IMembershipTable table, MembershipEntry? entry = null)
    {
        entry ??= Entries.New();
        while (!await table.InsertRow(entry, (await table.ReadAll()).Version.Next()))
        {
            Assert.Null((await table.ReadAll()).TryGet(entry.SiloAddress));
        }

        return entry;
    }

    /// <summary>Reads, changes and writes the entry, and retries after a conflict.</summary>
    private static async Task UpdateAsync(IMembershipTable table, SiloAddress silo, Action<MembershipEntry> change)
    {
        while (true)
        {
            var read = await table.ReadAll();
            var (entry, etag) = read.TryGet(silo)!;
            change(entry);
            if (await table.UpdateRow(entry, etag, read.Version.Next()))
            {
                return;
            }
        }
    }

    private static async Task LosesAsync(IMembershipTable table, Func<Task<bool>> call)
    {
        var before = Entries.Describe(await table.ReadAll());
        Assert.False(await call());
        Assert.Equal(before, Entries.Describe(await table.ReadAll()));
    }
}
