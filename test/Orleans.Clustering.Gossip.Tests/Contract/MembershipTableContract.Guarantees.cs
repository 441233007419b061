using Gossip;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <content>The numbered guarantees of the newer suite.</content>
public partial class MembershipTableContract
{
    [Fact]
    public async Task G01_Insert_commits_exactly_one_version()
    {
        await using var cluster = await StartAsync();
        var before = (await cluster.Table(0).ReadAll()).Version;
        Assert.True(await cluster.Table(0).InsertRow(Entries.New(), before.Next()));
        Assert.Equal(before.Version + 1, (await cluster.Table(1).ReadAll()).Version.Version);
    }

    [Fact]
    public async Task G02_Update_with_current_tokens_commits_exactly_one_version()
    {
        await using var cluster = await StartAsync();
        var entry = await InsertAsync(cluster.Table(0));
        foreach (var votes in new List<Tuple<SiloAddress, DateTime>>?[] { [Entries.Vote(8, 1), Entries.Vote(7, 0), Entries.Vote(8, 1)], [], null })
        {
            var before = await cluster.Table(0).ReadAll();
            entry.SuspectTimes = votes;
            Assert.True(await cluster.Table(0).UpdateRow(entry, before.Members[0].Item2, before.Version.Next()));
            var after = await cluster.Table(1).ReadAll();
            Assert.Equal(before.Version.Version + 1, after.Version.Version);
            Assert.NotEqual(before.Members[0].Item2, after.Members[0].Item2);
            Assert.Equal(Entries.Describe(entry), Entries.Describe(after.Members[0].Item1));
        }
    }

    [Fact]
    public async Task G03_Reads_of_one_version_show_the_same_fields()
    {
        await using var cluster = await StartAsync();
        var entry = await InsertAsync(cluster.Table(0));
        var first = await cluster.Table(0).ReadAll();
        await cluster.Table(0).UpdateIAmAlive(new MembershipEntry { SiloAddress = entry.SiloAddress, IAmAliveTime = Entries.Noon.AddDays(1) });
        for (var i = 0; i < 10; i++)
        {
            var again = await cluster.Table(i).ReadAll();
            Assert.Equal(first.Version, again.Version);
            Assert.Equal(Entries.Canonical(first.Members[0].Item1), Entries.Canonical(again.Members[0].Item1));
        }
    }

    [Fact]
    public async Task G04_Infrequent_reader_sees_only_rising_versions()
    {
        await using var cluster = await StartAsync();
        var last = 0;
        for (var i = 1; i <= 5; i++)
        {
            await InsertAsync(cluster.Table(0));
            await InsertAsync(cluster.Table(1));
            var version = (await cluster.Table(2).ReadAll()).Version.Version;
            Assert.Equal(2 * i, version);
            Assert.True(version > last);
            last = version;
        }
    }

    [Fact]
    public async Task G05_Dead_silo_stays_dead_and_its_successor_gets_a_new_row()
    {
        await using var cluster = await StartAsync();
        var entry = await InsertAsync(cluster.Table(0), Entries.New(SiloStatus.Dead));
        var read = await cluster.Table(1).ReadAll();
        var alive = read.Members[0].Item1;
        alive.Status = SiloStatus.Active;

        await cluster.Table(0).UpdateIAmAlive(new MembershipEntry { SiloAddress = entry.SiloAddress, IAmAliveTime = Entries.Noon.AddDays(-30) });
        Assert.Equal(Entries.Describe(entry), Entries.Describe((await cluster.Table(0).ReadAll()).Members[0].Item1));

        await cluster.Table(0).CleanupDefunctSiloEntries(new DateTimeOffset(Entries.Noon.AddDays(1)));
        await LosesAsync(cluster.Table(0), () => cluster.Table(1).UpdateRow(alive, read.Members[0].Item2, read.Version.Next()));
        await LosesAsync(cluster.Table(0), () => cluster.Table(1).InsertRow(alive, read.Version.Next()));
        var successor = await InsertAsync(cluster.Table(1), Entries.New(SiloStatus.Joining));
        Assert.Equal(successor.SiloAddress, Assert.Single((await cluster.Table(0).ReadAll()).Members).Item1.SiloAddress);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task G06_G07_G08_Heartbeat_changes_no_token_and_blocks_no_update(bool isVote)
    {
        await using var cluster = await StartAsync();
        var entry = await InsertAsync(cluster.Table(0));
        var read = await cluster.Table(0).ReadAll();
        await cluster.Table(1).UpdateIAmAlive(new MembershipEntry { SiloAddress = entry.SiloAddress, IAmAliveTime = Entries.Noon.AddMinutes(1) });

        if (isVote)
        {
            entry.SuspectTimes = [Entries.Vote(9, 9)];
        }
        else
        {
            entry.Status = SiloStatus.Active;
        }

        Assert.True(await cluster.Table(0).UpdateRow(entry, read.Members[0].Item2, read.Version.Next()));
        var after = await cluster.Table(1).ReadAll();
        Assert.Equal(Entries.Noon.AddMinutes(1), after.Members[0].Item1.IAmAliveTime); // the update had an older time, and the later one stays
        Assert.Equal(Entries.Canonical(entry), Entries.Canonical(after.Members[0].Item1));
    }

    [Fact]
    public async Task G09_Independent_handles_see_commits_at_once()
    {
        await using var cluster = await StartAsync();
        for (var i = 0; i < 10; i++)
        {
            var entry = await InsertAsync(cluster.Table(i));
            Assert.NotNull((await cluster.Table(i + 1).ReadAll()).TryGet(entry.SiloAddress));
            Assert.Single((await cluster.Table(i + 2).ReadRow(entry.SiloAddress)).Members);
        }
    }

    [Fact]
    public async Task G10_Insert_at_a_stale_version_fails()
    {
        await using var cluster = await StartAsync();
        var stale = (await cluster.Table(1).ReadAll()).Version;
        await InsertAsync(cluster.Table(0));
        await LosesAsync(cluster.Table(1), () => cluster.Table(1).InsertRow(Entries.New(), stale.Next()));
    }

    [Fact]
    public async Task G11_Update_at_a_stale_version_fails_with_a_current_row_etag()
    {
        await using var cluster = await StartAsync();
        var entry = await InsertAsync(cluster.Table(0));
        var stale = await cluster.Table(1).ReadAll();
        await InsertAsync(cluster.Table(0));
        await LosesAsync(cluster.Table(1), () => cluster.Table(1).UpdateRow(entry, stale.Members[0].Item2, stale.Version.Next()));
    }

    [Fact]
    public async Task G12_Update_with_a_stale_row_etag_fails()
    {
        await using var cluster = await StartAsync();
        var entry = await InsertAsync(cluster.Table(0));
        var stale = await cluster.Table(1).ReadAll();
        await UpdateAsync(cluster.Table(0), entry.SiloAddress, static row => row.Status = SiloStatus.Active);
        await LosesAsync(cluster.Table(1), () => cluster.Table(1).UpdateRow(entry, stale.Members[0].Item2, stale.Version.Next()));
        var current = (await cluster.Table(1).ReadAll()).Version;
        await LosesAsync(cluster.Table(1), () => cluster.Table(1).UpdateRow(entry, stale.Members[0].Item2, current.Next()));
    }

    [Fact]
    public async Task G13_Second_insert_of_a_row_fails()
    {
        await using var cluster = await StartAsync();
        var entry = await InsertAsync(cluster.Table(0));
        var version = (await cluster.Table(1).ReadAll()).Version;
        await LosesAsync(cluster.Table(1), () => cluster.Table(1).InsertRow(entry, version.Next()));
    }

    [Fact]
    public async Task G14_Update_of_a_missing_row_fails()
    {
        await using var cluster = await StartAsync();
        var entry = await InsertAsync(cluster.Table(0), Entries.New(SiloStatus.Dead));
        var read = await cluster.Table(0).ReadAll();
        await LosesAsync(cluster.Table(0), () => cluster.Table(0).UpdateRow(Entries.New(SiloStatus.Dead), read.Members[0].Item2, read.Version.Next()));
        await cluster.Table(0).CleanupDefunctSiloEntries(new DateTimeOffset(Entries.Noon.AddDays(1)));
        var after = await cluster.Table(0).ReadAll();
        Assert.Empty(after.Members);
        await LosesAsync(cluster.Table(0), () => cluster.Table(0).UpdateRow(entry, read.Members[0].Item2, after.Version.Next()));
    }

    [Fact]
    public async Task G15_ReadRow_and_ReadAll_agree()
    {
        await using var cluster = await StartAsync();
        await InsertAsync(cluster.Table(0));
        var entry = await InsertAsync(cluster.Table(0));
        await InsertAsync(cluster.Table(0));
        var all = await cluster.Table(1).ReadAll();
        var row = await cluster.Table(2).ReadRow(entry.SiloAddress);
        Assert.Equal(all.Version, row.Version);
        Assert.Equal(Entries.Describe(all.TryGet(entry.SiloAddress)!.Item1), Entries.Describe(Assert.Single(row.Members).Item1));
        var older = SiloAddress.New(entry.SiloAddress.Endpoint, entry.SiloAddress.Generation + 1_000_000);
        Assert.Empty((await cluster.Table(1).ReadRow(older)).Members);
    }

    [Fact]
    public async Task G16_Result_of_a_read_never_changes()
    {
        await using var cluster = await StartAsync();
        var entry = await InsertAsync(cluster.Table(0));
        var kept = await cluster.Table(0).ReadAll();
        var before = Entries.Describe(kept);
        await UpdateAsync(cluster.Table(0), entry.SiloAddress, static row => row.Status = SiloStatus.Active);
        await cluster.Table(0).UpdateIAmAlive(new MembershipEntry { SiloAddress = entry.SiloAddress, IAmAliveTime = Entries.Noon.AddDays(2) });
        await InsertAsync(cluster.Table(0));
        Assert.NotEqual(before, Entries.Describe(await cluster.Table(0).ReadAll()));
        Assert.Equal(before, Entries.Describe(kept));
    }

    [Fact]
    public async Task G17_G18_Entry_changed_after_the_call_does_not_change_the_row()
    {
        await using var cluster = await StartAsync();
        var entry = Entries.New();
        entry.SuspectTimes = [Entries.Vote(1, 1)];
        var before = Entries.Describe(entry);
        var insert = cluster.Table(0).InsertRow(entry, (await cluster.Table(0).ReadAll()).Version.Next());
        entry.Status = SiloStatus.Dead;
        entry.SuspectTimes.Add(Entries.Vote(2, 2));
        Assert.True(await insert);
        Assert.Equal(before, Entries.Describe((await cluster.Table(1).ReadAll()).Members[0].Item1));
    }

    [Fact]
    public async Task G19_Changes_to_a_read_entry_do_not_change_the_table()
    {
        await using var cluster = await StartAsync();
        var entry = Entries.New();
        entry.SuspectTimes = [Entries.Vote(1, 1)];
        await InsertAsync(cluster.Table(0), entry);
        foreach (var read in new[] { await cluster.Table(0).ReadAll(), await cluster.Table(0).ReadRow(entry.SiloAddress) })
        {
            read.Members[0].Item1.Status = SiloStatus.Dead;
            read.Members[0].Item1.SuspectTimes!.Clear();
        }

        Assert.Equal(Entries.Describe(entry), Entries.Describe((await cluster.Table(0).ReadAll()).Members[0].Item1));
    }

    [Fact]
    public async Task G20_One_of_several_concurrent_updates_at_one_version_wins()
    {
        const int Rows = 10;
        await using var cluster = await StartAsync();
        var entries = new List<MembershipEntry>();
        for (var i = 0; i < Rows; i++)
        {
            entries.Add(await InsertAsync(cluster.Table(0)));
        }

        var read = await cluster.Table(0).ReadAll();
        var won = await Task.WhenAll(entries.Select((entry, i) =>
        {
            entry.Status = SiloStatus.Active;
            return Task.Run(() => cluster.Table(i).UpdateRow(entry, read.TryGet(entry.SiloAddress)!.Item2, read.Version.Next()));
        }));

        Assert.Single(won, static one => one);
        var after = await cluster.Table(0).ReadAll();
        Assert.Equal(read.Version.Version + 1, after.Version.Version);
        Assert.Single(after.Members, static member => member.Item1.Status == SiloStatus.Active);
    }

    [Fact]
    public async Task G21_G22_Concurrent_reads_show_only_complete_commits()
    {
        const int Rows = 128;
        await using var cluster = await StartAsync();
        var writing = Task.Run(async () =>
        {
            for (var i = 1; i <= Rows; i++)
            {
                var entry = Entries.New();
                entry.ProxyPort = i; // the version that it makes
                await InsertAsync(cluster.Table(0), entry);
            }
        }, Token);
        while (true)
        {
            var isLast = writing.IsCompleted;
            var table = await cluster.Table(1).ReadAll();
            Assert.Equal(Enumerable.Range(1, table.Version.Version), table.Members.Select(static member => member.Item1.ProxyPort).Order());
            if (table.Members.Count > 0)
            {
                var row = await cluster.Table(2).ReadRow(table.Members[0].Item1.SiloAddress);
                Assert.Equal(Entries.Describe(table.Members[0].Item1), Entries.Describe(Assert.Single(row.Members).Item1));
                Assert.True(row.Version.Version >= table.Version.Version);
            }

            if (isLast)
            {
                Assert.Equal(Rows, table.Members.Count);
                break;
            }
        }

        await writing;
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task G23_Second_initialization_keeps_the_rows(bool tryInitTableVersion)
    {
        await using var cluster = await StartAsync();
        await InsertAsync(cluster.Table(0));
        var before = Entries.Describe(await cluster.Table(0).ReadAll());
        await cluster.Table(0).InitializeMembershipTable(tryInitTableVersion);
        await cluster.Table(1).InitializeMembershipTableAsync(tryInitTableVersion, Token);
        Assert.Equal(before, Entries.Describe(await cluster.Table(1).ReadAll()));
    }

    [Fact]
    public async Task G24_Clusters_with_a_common_name_prefix_are_separate()
    {
        await using var cluster = await StartAsync();
        await using var other = await Providers.StartAsync(1, cluster.Name + "-2");
        var guest = await other.AddProviderAsync(options =>
        {
            options.Seeds.Add(cluster.Handle(0).Address);
            options.Table!.Founding = TableFounding.Never;
        });
        await InsertAsync(cluster.Table(0));
        Assert.Empty((await guest.Table.ReadAll()).Members);
        Assert.Equal(2, other.Handle(0).Node.View.Present.Count());
    }

    [Fact]
    public async Task G25_Concurrent_cleanup_removes_only_old_dead_rows()
    {
        await using var cluster = await StartAsync();
        var boundary = await InsertAsync(cluster.Table(0), Entries.New(SiloStatus.Dead));
        var voted = Entries.New(SiloStatus.Dead);
        (voted.StartTime, voted.IAmAliveTime) = (Entries.Noon.AddDays(-1), Entries.Noon.AddDays(-1));
        voted.SuspectTimes = [Entries.Vote(1, 0)];
        await InsertAsync(cluster.Table(0), voted);
        var old = Entries.New(SiloStatus.Dead);
        (old.StartTime, old.IAmAliveTime) = (Entries.Noon.AddTicks(-1), Entries.Noon.AddDays(-9));
        await InsertAsync(cluster.Table(0), old);
        var living = Entries.New(SiloStatus.Active);
        (living.StartTime, living.IAmAliveTime) = (Entries.Noon.AddDays(-9), Entries.Noon.AddDays(-9));
        await InsertAsync(cluster.Table(0), living);
        var before = (await cluster.Table(0).ReadAll()).Version.Version;

        await Task.WhenAll(Enumerable.Range(0, 6).Select(i => Task.Run(() => cluster.Table(i).CleanupDefunctSiloEntries(new DateTimeOffset(Entries.Noon)))));

        var after = await cluster.Table(0).ReadAll();
        Assert.Equal(
            new[] { boundary, voted, living }.Select(static entry => entry.SiloAddress).Order(),
            after.Members.Select(static member => member.Item1.SiloAddress).Order());
        Assert.Equal(before + 1, after.Version.Version);
    }

    [Fact]
    public async Task G26_G27_Delete_empties_only_its_cluster_and_raises_the_version()
    {
        await using var cluster = await StartAsync();
        await using var other = await Providers.StartAsync(1);
        await InsertAsync(cluster.Table(0));
        await InsertAsync(other.Table(0));

        var error = await Assert.ThrowsAsync<ArgumentException>(() => cluster.Table(0).DeleteMembershipTableEntries(other.Name));
        Assert.Contains(other.Name, error.Message, StringComparison.Ordinal);
        Assert.Single((await cluster.Table(0).ReadAll()).Members);
        Assert.Single((await other.Table(0).ReadAll()).Members);

        await cluster.Table(0).DeleteMembershipTableEntries(cluster.Name);
        var after = await cluster.Table(1).ReadAll();
        Assert.Empty(after.Members);
        Assert.Equal(2, after.Version.Version);
        Assert.Single((await other.Table(0).ReadAll()).Members);
    }

    [Fact]
    public async Task Entry_round_trips_with_all_fields()
    {
        await using var cluster = await StartAsync();
        var entry = Entries.New();
        entry.SiloAddress = SiloAddress.New(System.Net.IPAddress.Parse("2001:db8::17"), 65_535, int.MaxValue);
        entry.HostName = "höst";
        entry.SiloName = "";
        entry.RoleName = null;
        (entry.UpdateZone, entry.FaultZone, entry.ProxyPort) = (int.MinValue, int.MaxValue, -1);
        entry.StartTime = new DateTime(DateTime.MaxValue.Ticks, DateTimeKind.Utc);
        entry.IAmAliveTime = new DateTime(1, DateTimeKind.Utc);
        entry.SuspectTimes = [.. Enumerable.Range(0, 40).Select(static i => Entries.Vote(i % 3, 40 - i))];
        await InsertAsync(cluster.Table(0), entry);
        Assert.Equal(Entries.Describe(entry), Entries.Describe((await cluster.Table(1).ReadAll()).Members[0].Item1));

        // Orleans treats all times as UTC, whatever their kind.
        entry.StartTime = DateTime.SpecifyKind(Entries.Noon, DateTimeKind.Local);
        await UpdateAsync(cluster.Table(0), entry.SiloAddress, row => row.StartTime = entry.StartTime);
        Assert.Equal(
            (Entries.Noon.Ticks, DateTimeKind.Utc),
            Assert.Single((await cluster.Table(0).ReadAll()).Members).Item1.StartTime is var time ? (time.Ticks, time.Kind) : default);
    }
}
