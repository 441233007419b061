using System.Globalization;
using Gossip.Hosting;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace Gossip.Tests.Node.Registers;

/// <summary>
/// Faults of a table's directory or disk, and calls at the wrong time. Each gets a typed error, and no data is lost. Covers <c>RegisterHost</c>.
/// </summary>
[Real]
public sealed class TableBadInputTests : IDisposable
{
    private const int RowBytes = 64 * 1024;
    private const int Rows = 10_000;
    private static readonly TimeSpan ShortTimeout = TimeSpan.FromMilliseconds(300);
    private readonly string _directory = Path.Combine(Path.GetTempPath(), "gossip-bad-" + Guid.NewGuid().ToString("N"));
    private readonly string _name = "bad-" + Guid.NewGuid().ToString("N");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        if (Directory.Exists(_directory))
        {
            Directory.Delete(_directory, recursive: true);
        }
    }

    [Theory]
    [InlineData("identity")]
    [InlineData("checkpoint")]
    public async Task Damaged_directory_is_refused_and_works_again_after_a_repair(string file)
    {
        await WriteAsync("row");
        var path = Path.Combine(_directory, file);
        var sound = await File.ReadAllBytesAsync(path, Token);
        var damaged = (byte[])sound.Clone();
        damaged[^1] ^= 1;
        await File.WriteAllBytesAsync(path, damaged, Token);

        var error = await Assert.ThrowsAsync<TableStoreException>(() => StartAsync());
        Assert.Equal(TableStoreFailure.Damaged, error.Failure);
        Assert.Contains(file, error.Message, StringComparison.Ordinal);

        await File.WriteAllBytesAsync(path, sound, Token);
        await using var node = await StartAsync();
        Assert.NotNull((await node.Table.ReadRowAsync("row", Token)).Find("row"));
    }

    [Fact]
    public async Task A_directory_that_lost_its_checkpoint_is_refused()
    {
        await WriteAsync("row");
        File.Delete(Path.Combine(_directory, "checkpoint"));
        Assert.Equal(TableStoreFailure.Damaged, (await Assert.ThrowsAsync<TableStoreException>(() => StartAsync())).Failure);
    }

    [Fact]
    public async Task Directory_of_another_node_is_refused()
    {
        await WriteAsync("row");
        var error = await Assert.ThrowsAsync<TableStoreException>(() => StartAsync(options => options.NodeId = NodeId.Derive(_name, "other").ToString()));
        Assert.Equal(TableStoreFailure.OfAnotherNode, error.Failure);
    }

    [Fact]
    public async Task Directory_in_use_is_refused_until_its_node_stops()
    {
        await using (await StartAsync())
        {
            Assert.Equal(TableStoreFailure.InUse, (await Assert.ThrowsAsync<TableStoreException>(() => StartAsync())).Failure);
        }

        await using var node = await StartAsync();
        await node.Table.ReadAllAsync(Token);
    }

    [Fact]
    public async Task A_directory_that_cannot_be_written_is_refused()
    {
        Skipping.Unless(OperatingSystem.IsLinux(), "The test needs the read-only folder /proc, which only Linux has.");
        var error = await Assert.ThrowsAsync<TableStoreException>(() => StartAsync(options => options.Table!.DataDirectory = "/proc/self/gossip"));
        Assert.Equal(TableStoreFailure.Unwritable, error.Failure);
        Assert.Contains("/proc/self/gossip", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Read_only_directory_is_refused_and_works_again_when_writable()
    {
        if (OperatingSystem.IsWindows() || Environment.IsPrivilegedProcess)
        {
            Skipping.Because(
                "This process is privileged, as root is, or runs on Windows, so no permission keeps it from writing. "
                + "Run the tests as another user to try this.");
            return;
        }

        await WriteAsync("row");
        var mode = File.GetUnixFileMode(_directory);
        File.SetUnixFileMode(_directory, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        try
        {
            Assert.Equal(TableStoreFailure.Unwritable, (await Assert.ThrowsAsync<TableStoreException>(() => StartAsync())).Failure);
        }
        finally
        {
            File.SetUnixFileMode(_directory, mode);
        }

        await using var node = await StartAsync();
        Assert.NotNull((await node.Table.ReadRowAsync("row", Token)).Find("row"));
    }

    [Fact]
    public async Task Copied_directory_is_refused_after_a_member_saw_the_original()
    {
        await WriteAsync("before");
        var copy = Path.Combine(_directory, "copy");
        Directory.CreateDirectory(copy);
        foreach (var file in Directory.GetFiles(_directory))
        {
            File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        }

        await using var witness = await StartAsync(options =>
        {
            options.NodeId = NodeId.Derive(_name, "witness").ToString();
            options.Table = new TableOptions { Votes = false };
        });
        await using (var node = await StartAsync(Join))
        {
            await InsertAsync(node, "after", new byte[1]);
            await witness.Table.ReadAllAsync(Token);
        }

        var refusal = await Assert.ThrowsAsync<TableStoreException>(() => StartAsync(options =>
        {
            Join(options);
            options.Table!.DataDirectory = copy;
        }));
        Assert.Contains("another copy of the data directory", refusal.Message, StringComparison.Ordinal);

        var error = await Assert.ThrowsAsync<TableStoreException>(() => StartAsync(options => options.Table!.DataDirectory = copy));
        Assert.Equal(TableStoreFailure.Superseded, error.Failure);

        await using var again = await StartAsync();
        var table = await again.Table.ReadAllAsync(Token);
        Assert.NotNull(table.Find("before"));
        Assert.NotNull(table.Find("after"));

        void Join(GossipOptions options)
        {
            options.Seeds.Add(LocalCluster.Address(witness));
            options.Table!.Founding = TableFounding.Single;
        }
    }

    [Fact]
    public async Task Failed_start_releases_its_directory()
    {
        await Assert.ThrowsAsync<SeedUnresolvableException>(() => StartAsync(options =>
        {
            options.Seeds.Add("no-such-host.invalid:1");
            options.SeedsMustResolve = true;
            options.Table!.Founding = TableFounding.Single;
        }));
        await using var node = await StartAsync();
        await node.Table.ReadAllAsync(Token);
    }

    [Fact]
    public async Task Table_calls_fail_on_a_full_disk_and_work_again_with_space()
    {
        Skipping.Unless(File.Exists("/dev/full"), "This system has no /dev/full, a disk that is always full.");
        List<string> answered = [];
        var link = Path.Combine(_directory, "checkpoint.tmp");
        await using (var node = await StartAsync())
        {
            var liveness = new GossipLivenessCheck(node);
            File.CreateSymbolicLink(link, "/dev/full"); // so the log cannot be replaced when it has grown
            var lost = Awaiting.UntilAsync(async () => (await node.GetTableStatusAsync(Token)).Voters is [{ State: TableVoterState.Lost }]);
            Task write;
            while (await Task.WhenAny(write = InsertAsync(node, $"row-{answered.Count}", new byte[RowBytes]), lost) == write)
            {
                await write;
                answered.Add($"row-{answered.Count}");
                Assert.True(answered.Count < 64);
            }

            await lost;
            node.TableOrNull!.Client.Timeout = ShortTimeout;
            var told = (await Assert.ThrowsAsync<TableUnavailableException>(() => InsertAsync(node, "too much", new byte[1]))).Message;
            Assert.Contains(link, told, StringComparison.Ordinal);
            Assert.DoesNotContain(nameof(GossipNode.RecoverAsync), told, StringComparison.Ordinal);
            Assert.False(write.IsCompleted);

            node.TableOrNull!.Client.Timeout = TimeSpan.FromMinutes(1);
            File.Delete(link);
            await write;
            await Awaiting.UntilAsync(async () => (await node.GetTableStatusAsync(Token)).HasQuorum);
            await InsertAsync(node, "later", new byte[1]);
            answered.Add("later");
            Assert.Equal(HealthStatus.Healthy, (await liveness.CheckHealthAsync(new HealthCheckContext(), Token)).Status);
        }

        await using var again = await StartAsync();
        var table = await again.Table.ReadAllAsync(Token);
        Assert.NotEmpty(answered);
        Assert.All(answered, key => Assert.NotNull(table.Find(key)));
    }

    [Fact]
    public async Task Liveness_check_fails_when_the_data_directory_is_gone()
    {
        await using var node = await StartAsync();
        var liveness = new GossipLivenessCheck(node);
        await InsertAsync(node, "row", new byte[1]);
        Directory.Move(_directory, _directory + "-moved");
        try
        {
            node.TableOrNull!.Client.Timeout = ShortTimeout;
            await Awaiting.UntilAsync(async () =>
            {
                await Assert.ThrowsAsync<TableUnavailableException>(() => InsertAsync(node, "next", new byte[1]));
                return node.FatalError is not null; // on a busy machine, a call can time out before it reaches the disk
            });
            var health = await liveness.CheckHealthAsync(new HealthCheckContext(), Token);
            Assert.Equal(HealthStatus.Unhealthy, health.Status);
            Assert.Contains(_directory, health.Description, StringComparison.Ordinal);
        }
        finally
        {
            Directory.Move(_directory + "-moved", _directory);
        }
    }

    [Fact]
    public async Task Calls_before_bootstrap_time_out_and_name_the_missing_nodes()
    {
        using var absent = new ClosedPort();
        await using var node = await StartAsync(options =>
        {
            options.Seeds.Add(absent.Address);
            options.Table = new TableOptions { OperationTimeout = ShortTimeout };
        });
        var errors = new[]
        {
            await Assert.ThrowsAsync<TableUnavailableException>(() => node.Table.ReadAllAsync(Token)),
            await Assert.ThrowsAsync<TableUnavailableException>(() => node.Table.InsertRowAsync("row", new byte[1], default, cancellationToken: Token)),
            await Assert.ThrowsAsync<TableUnavailableException>(() => node.Table.DeleteAllAsync(Token)),
        };
        Assert.All(errors, error =>
        {
            Assert.False(error.MayHaveHappened);
            Assert.Contains(absent.Address, error.Message, StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task Table_calls_after_a_stop_throw_GossipStateException()
    {
        var node = await StartAsync();
        var table = node.Table;
        var version = (await table.ReadAllAsync(Token)).Version;
        await node.DisposeAsync();
        Func<Task>[] calls =
        [
            () => table.ReadAllAsync(Token),
            () => table.ReadRowAsync("row", Token),
            () => table.InsertRowAsync("row", new byte[1], version, cancellationToken: Token),
            () => table.UpdateRowAsync("row", new byte[1], "1", version, cancellationToken: Token),
            () => table.HeartbeatAsync("row", DateTimeOffset.UnixEpoch, Token),
            () => table.CleanupDefunctAsync(DateTimeOffset.UnixEpoch, null, default, Token),
            () => table.DeleteAllAsync(Token),
            () => table.TakeTurnAsync(Token),
            () => node.GetTableStatusAsync(Token),
        ];
        foreach (var call in calls)
        {
            await Assert.ThrowsAsync<GossipStateException>(() => call().InTime());
        }
    }

    [Fact]
    public async Task Pending_table_calls_end_when_the_node_stops()
    {
        var node = await StartAsync(options => options.Table = new TableOptions { Founding = TableFounding.Never, OperationTimeout = TimeSpan.FromMinutes(2) });
        var read = node.Table.ReadAllAsync(Token);
        var write = node.Table.InsertRowAsync("row", new byte[1], default, cancellationToken: Token);
        var behind = node.Table.InsertRowAsync("other", new byte[1], default, cancellationToken: Token);
        var turn = node.Table.TakeTurnAsync(Token);
        await node.DisposeAsync().AsTask().InTime();
        await Assert.ThrowsAsync<GossipStateException>(() => read.InTime());
        await Assert.ThrowsAsync<GossipStateException>(() => write.InTime());
        await Assert.ThrowsAsync<GossipStateException>(() => behind.InTime());
        await turn.InTime(); // there is no coordinator, so it continues without a turn
    }

    [Fact]
    public async Task Write_interrupted_by_a_stop_reports_an_unknown_outcome()
    {
        await using var cluster = new LocalCluster();
        var keeper = await cluster.AddAsync(options => options.Table = new TableOptions());
        var node = await cluster.AddAsync(options => options.Table = new TableOptions { Votes = false, OperationTimeout = TimeSpan.FromMinutes(1) });
        await cluster.FormedAsync();
        var version = (await node.Table.ReadAllAsync(Token)).Version;
        await cluster.KillAsync(keeper);
        var write = node.Table.InsertRowAsync("row", new byte[1], version, cancellationToken: Token);
        var read = node.Table.ReadAllAsync(Token);
        await node.StopAsync(Token).InTime();
        Assert.True((await Assert.ThrowsAsync<TableUnavailableException>(() => write.InTime())).MayHaveHappened);
        await Assert.ThrowsAsync<GossipStateException>(() => read.InTime());
    }

    [Fact]
    public async Task Stop_of_a_voter_with_a_cancelled_token_announces_the_leave()
    {
        await using var cluster = new LocalCluster();
        var first = await cluster.AddAsync(options => options.Table = new TableOptions());
        var second = await cluster.AddAsync(options => options.Table = new TableOptions { Founding = TableFounding.Never });
        await cluster.FormedAsync();
        await first.StopAsync(new CancellationToken(canceled: true));
        await Awaiting.UntilAsync(() => LocalCluster.Sees(second, first).State is MemberState.Left or MemberState.Dead);
        Assert.Equal(MemberState.Left, LocalCluster.Sees(second, first).State);
    }

    [Fact]
    [Long]
    public async Task Ten_thousand_rows_outlive_a_restart()
    {
        await using (var node = await StartAsync())
        {
            var version = (await node.Table.ReadAllAsync(Token)).Version;
            for (var i = 0; i < Rows; i++)
            {
                Assert.True(await node.Table.InsertRowAsync(Key(i), new byte[100], version, cancellationToken: Token));
                version = new TableVersion(version.Number + 1, version.Stamp + 1); // as each commit makes it
            }
        }

        await using var again = await StartAsync();
        var table = await again.Table.ReadAllAsync(Token);
        Assert.Equal((Rows, Rows), (table.Rows.Length, table.Version.Number));

        static string Key(int i) => string.Create(CultureInfo.InvariantCulture, $"S10.0.0.{i}:11111@123456789");
    }

    private static async Task InsertAsync(GossipNode node, string key, byte[] value) =>
        Assert.True(await node.Table.InsertRowAsync(key, value, (await node.Table.ReadAllAsync(Token)).Version, cancellationToken: Token));

    private async Task WriteAsync(string key)
    {
        await using var node = await StartAsync();
        await InsertAsync(node, key, new byte[1]);
    }

    private Task<GossipNode> StartAsync(Action<GossipOptions>? configure = null)
    {
        var options = new GossipOptions
        {
            ClusterName = _name,
            NodeId = NodeId.Derive(_name, "one").ToString(),
            BindAddress = LocalCluster.AnyPort,
            Profile = GossipProfile.Local,
            Table = new TableOptions { DataDirectory = _directory, OperationTimeout = TimeSpan.FromMinutes(1) },
        };
        configure?.Invoke(options);
        return GossipNode.StartAsync(options, cancellationToken: Token);
    }
}
