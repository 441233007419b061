using Gossip.Coordination;
using Gossip.Tests.Wire;
using Xunit;
using static Gossip.Tests.Coordination.BackupFormatTests;

namespace Gossip.Tests.Coordination;

/// <summary>Export from one store and import into another. Their versions begin at zero, as if the new cluster's clocks were far behind.</summary>
public sealed class StoreBackupTests
{
    private const int WritePass = 3;
    private const int Many = 1000;

    private readonly MemoryCoordination _oldCluster = new();
    private readonly MemoryCoordination _newCluster = new();
    private readonly MemoryUser _old;
    private readonly MemoryUser _new;

    public StoreBackupTests() => (_old, _new) = (new MemoryUser(_oldCluster), new MemoryUser(_newCluster));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Import_restores_values_kinds_and_remaining_times(bool isSeekable)
    {
        await _old.Store.SetAsync("text", "blue", Token);
        await _old.Store.SetAsync("empty", Array.Empty<byte>(), Token);
        await _old.Store.SetAsync("object", new Dictionary<string, int> { ["a"] = 1 }, Token);
        await _old.Store.SetAsync("😀", 1, Token);
        await _old.Store.SetAsync("\uFB01", 2, Token); // after the emoji in UTF-16, but before it in UTF-8
        _oldCluster.Apply(new WriteStore([], [new SetEntry("later kind", (PayloadKind)9, new byte[1])]));
        await _old.Store.SetAsync("session", "ann", new() { TimeToLive = TimeSpan.FromMinutes(20) }, Token);
        _oldCluster.Apply(new AdvanceTime([], TimeSpan.FromMinutes(5), EndsPause: false));
        _newCluster.Apply(new AdvanceTime([], TimeSpan.FromMinutes(100), EndsPause: false));
        using var file = new WatchedStream { IsSeekable = false };
        var exported = await _old.Store.ExportAsync(file, cancellationToken: Token);

        var imported = await _new.Store.ImportAsync(new WatchedStream(file.ToArray()) { IsSeekable = isSeekable }, cancellationToken: Token);

        Assert.Equal(exported, imported);
        Assert.Equal((_oldCluster.State.Version, 7, _oldCluster.State.Store.Bytes), (exported.Version, exported.Count, exported.Size));
        Assert.Equal(Content(_oldCluster), Content(_newCluster));
        Assert.Equal(["session"], _newCluster.State.List("").Where(static entry => entry.Expires > TimeSpan.Zero).Select(static entry => entry.Key));
        var age = DateTimeOffset.UtcNow - exported.Time;
        Assert.InRange(_newCluster.State.Find("session")!.Expires, TimeSpan.FromMinutes(115) - age, TimeSpan.FromMinutes(115));
    }

    [Fact]
    public async Task Import_skips_what_has_expired_since_the_export()
    {
        var backup = await _old.Store.ExportAsync(Stream.Null, cancellationToken: Token);
        var plan = new ImportPlan(pages: null!, backup, queues: null!, overwrite: false, age: TimeSpan.FromMinutes(5));

        Assert.Null(plan.Take(new BackupEntry("token", PayloadKind.Text, default, TimeSpan.FromMinutes(5))));
        Assert.Equal(TimeSpan.FromMinutes(15), plan.Take(new BackupEntry("session", PayloadKind.Text, default, TimeSpan.FromMinutes(20)))?.TimeToLive);
    }

    [Fact]
    public async Task Versions_and_tokens_after_an_import_are_above_the_backup()
    {
        await FillAsync();
        _oldCluster.Apply(new RaiseVersion(1L << 50));
        await using var before = await _old.Locks.AcquireAsync("job", Token);
        await _new.Store.SetAsync("key/0000", 0, Token); // the same value as in the backup, with a low version

        var backup = await ImportAsync(await ExportAsync());

        await using var after = await _new.Locks.AcquireAsync("job", Token);
        Assert.InRange(backup.Version, before.Token, after.Token - 1);
        Assert.All(_newCluster.State.List(""), entry => Assert.True(entry.Version > backup.Version));
        Assert.True(OperationFormat.TryRead(_newCluster.State.CreateSuccessorChange(above: 0).Span, out var successor));
        Assert.True(CoordinationState.Empty.Apply(successor with { Floor = 5 }, out _).Version > after.Token);
    }

    [Fact]
    public void Version_rises_to_the_backup_or_the_clock_and_never_falls()
    {
        Assert.Equal(101, _newCluster.Apply(new RaiseVersion(100).WithFloor(50)).Version);
        Assert.Equal(500, _newCluster.Apply(new RaiseVersion(100).WithFloor(500)).Version);
        Assert.Equal(500, _newCluster.Apply(new RaiseVersion(100).WithFloor(50)).Version);
        Assert.Null(_newCluster.State.ChangesSince(100)); // a position in the old cluster, so a watch reports a gap
        Assert.Equal(CoordinationOutcome.Unsupported, _newCluster.Apply(new RaiseVersion(CoordinationLimits.MaxNumber / 2)).Outcome);
        Assert.Equal(500, _newCluster.State.Version);
    }

    [Fact]
    public async Task Prefix_selects_entries_in_the_export_and_in_the_import()
    {
        await FillAsync();

        var exported = await ImportAsync(await ExportAsync("key/001"));
        var imported = await ImportAsync(await ExportAsync(), new() { Prefix = "key/09" });
        var none = await ImportAsync(await ExportAsync("key/02"), new() { Prefix = "key/03" });

        Assert.Equal((("key/001", 10), ("key/09", 100), 0), ((exported.Prefix, exported.Count), (imported.Prefix, imported.Count), none.Count));
        Assert.Equal([.. Content(_oldCluster, "key/001"), .. Content(_oldCluster, "key/09")], Content(_newCluster));
    }

    [Fact]
    public async Task Entries_of_running_processes_are_left_out()
    {
        await using var held = await _old.Locks.AcquireAsync("job", Token);
        await _old.Store.SetAsync("alive", "ann", new() { BoundTo = held }, Token);
        await _old.Store.Unrestricted.SetAsync(
            "orleans/leases/queues/1", "silo", new() { TimeToLive = TimeSpan.FromMinutes(1) }, Token);

        Assert.Equal(0, (await ImportAsync(await ExportAsync())).Count);
        Assert.Empty(Content(_newCluster));
    }

    [Fact]
    public async Task Newer_fields_of_an_entry_are_exported_and_never_dropped()
    {
        var fields = LaterVersion.Extend([], []);
        using var file = new MemoryStream();
        using var writer = new BackupWriter(file, Token);
        StorePage[] pages = [new(1, default, [new StoredEntry("a", PayloadKind.Text, default, 1) { Unknown = fields }])];
        await writer.WriteAsync(pages.ToAsyncEnumerable(), "", DateTimeOffset.UnixEpoch);

        Assert.True(file.ToArray().AsSpan().IndexOf(fields) > 0);
        Assert.Equal(StoreBackupFailure.Unsupported, (await AssertUnchangedAsync<StoreBackupException>(file.ToArray())).Failure);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Backup_that_is_cut_at_its_end_changes_nothing(bool isSeekable)
    {
        await FillAsync();

        Assert.Equal(StoreBackupFailure.Damaged, (await AssertUnchangedAsync<StoreBackupException>((await ExportAsync())[..^1], isSeekable)).Failure);
    }

    [Fact]
    public async Task Backup_beyond_a_limit_changes_nothing()
    {
        await AssertUnchangedAsync<StoreBackupException>(File(Header(version: 1L << 59), Block(Entry("a"))));
        await AssertUnchangedAsync<CoordinationLimitException>(File(Header(), Block(Entry("a")), Block(Entry("b", (1024 * 1024) + 1))));
    }

    [Fact]
    [Long(IsPatient = true)]
    public async Task Full_store_is_restored_and_one_more_entry_is_refused()
    {
        var value = new byte[GossipStore.MaxValueSize];
        for (var i = 0; i < 50; i++)
        {
            await _old.Store.SetAsync($"m/{i}", MessagePayload.FromBytes(value), cancellationToken: Token);
        }

        using var file = new MemoryStream(51 * value.Length);
        await _old.Store.ExportAsync(file, cancellationToken: Token);
        file.Position = 0;
        await _new.Store.ImportAsync(file, cancellationToken: Token);
        var error = await AssertUnchangedAsync<CoordinationLimitException>(File(Header(), Block(Entry("a")), Block(Entry("b", value.Length))));

        Assert.Equal(_oldCluster.State.Store.Bytes, _newCluster.State.Store.Bytes);
        Assert.Contains("share 'application'", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Key_with_another_value_is_replaced_only_on_request()
    {
        await FillAsync();
        await _new.Store.CommitAsync(static changes => changes.Set("a", "stays").Set("key/0999", "other"), Token);
        var file = await ExportAsync();

        var error = await AssertUnchangedAsync<StoreBackupException>(file);
        await ImportAsync(file, new() { Overwrite = true });

        Assert.Equal(StoreBackupFailure.KeyExists, error.Failure);
        Assert.Contains("'key/0999'", error.Message, StringComparison.Ordinal);
        Assert.Equal(Content(_oldCluster), Content(_newCluster, "key/"));
        Assert.Equal("stays", await _new.Store.GetAsync<string>("a", Token));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Running_schedule_keeps_its_record_and_needs_no_overwrite(bool overwrite)
    {
        string[] ofSchedules = ["schedule-expressions/nightly", "schedule-expressions@shop/sums", "schedules/nightly", "schedules@shop/sums"];
        foreach (var key in ofSchedules)
        {
            await _old.Store.Unrestricted.SetAsync(key, "old", Token);
            await _new.Store.Unrestricted.SetAsync(key, "new", Token);
        }

        await _old.Store.Unrestricted.SetAsync("schedules/of the application", "old", Token);

        await ImportAsync(await ExportAsync(), new() { Overwrite = overwrite });

        Assert.Equal(
            ["new", "new", "new", "old", "new"], (await _new.Store.Unrestricted.ListAsync(cancellationToken: Token)).Select(static entry => entry.ReadText()));
        await _new.Store.Unrestricted.SetAsync("schedules/of the application", "changed", Token);
        var error = await Assert.ThrowsAsync<StoreBackupException>(async () => await ImportAsync(await ExportAsync()));
        Assert.Equal(StoreBackupFailure.KeyExists, error.Failure);
    }

    [Fact]
    public async Task Key_that_is_written_during_the_import_is_kept()
    {
        await FillAsync();
        using var file = new WatchedStream(await ExportAsync())
        {
            BeforeEach = stream => stream is { Passes: WritePass, Position: 0 } ? _new.Store.SetAsync("key/0999", "newer", Token) : Task.CompletedTask,
        };

        var error = await Assert.ThrowsAsync<StoreBackupException>(() => _new.Store.ImportAsync(file, cancellationToken: Token));

        Assert.Equal((StoreBackupFailure.Interrupted, "newer"), (error.Failure, await _new.Store.GetAsync<string>("key/0999", Token)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Interrupted_import_says_so_and_its_repetition_writes_the_rest(bool isCancelled)
    {
        await FillAsync();
        using var cancellation = new CancellationTokenSource();
        using var file = new WatchedStream(await ExportAsync())
        {
            BeforeEach = stream => stream.Passes < WritePass || stream.Position < stream.Length / 2 ? Task.CompletedTask
                : isCancelled ? cancellation.CancelAsync()
                : throw new IOException("The disk failed."),
        };

        var error = await Assert.ThrowsAnyAsync<Exception>(() => _new.Store.ImportAsync(file, cancellationToken: cancellation.Token));

        Assert.True(isCancelled ? error is OperationCanceledException : error is StoreBackupException { Failure: StoreBackupFailure.Interrupted });
        Assert.Contains("Repeat the import", error.Message, StringComparison.Ordinal);
        Assert.InRange(Content(_newCluster).Count, 1, Many - 1);
        var first = _newCluster.State.Find("key/0000")!.Version;

        await ImportAsync(file.ToArray());

        Assert.Equal(Content(_oldCluster), Content(_newCluster));
        Assert.Equal(first, _newCluster.State.Find("key/0000")!.Version);
    }

    [Fact]
    public async Task File_is_replaced_only_by_a_whole_backup()
    {
        await FillAsync();
        var directory = Directory.CreateTempSubdirectory("gossip-backup-");
        try
        {
            var path = Path.Combine(directory.FullName, "store.backup");
            await _old.Store.ExportToFileAsync(path, "key/000", Token);
            var backup = await _old.Store.ExportToFileAsync(path, cancellationToken: Token);
            _old.Failures = 1;

            await Assert.ThrowsAsync<CoordinationUnavailableException>(() => _old.Store.ExportToFileAsync(path, cancellationToken: Token));
            await Assert.ThrowsAsync<ArgumentException>(() => _old.Store.ExportToFileAsync(directory.FullName, cancellationToken: Token));

            await using var file = Assert.Single(directory.GetFiles()).OpenRead();
            Assert.Equal(backup, await StoreBackup.VerifyAsync(file, Token));
            Assert.True(OperatingSystem.IsWindows() || System.IO.File.GetUnixFileMode(path) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    private static List<(string Key, PayloadKind Kind, string Value)> Content(MemoryCoordination cluster, string prefix = "") =>
        [.. cluster.State.List(prefix).Select(static entry => (entry.Key, entry.Kind, Convert.ToHexString(entry.Value.Span)))];

    private async Task FillAsync()
    {
        foreach (var numbers in Enumerable.Range(0, Many).Chunk(StoreTransaction.MaxCount))
        {
            await _old.Store.CommitAsync(changes => Array.ForEach(numbers, number => changes.Set($"key/{number:0000}", number)), Token);
        }
    }

    private async Task<byte[]> ExportAsync(string prefix = "")
    {
        using var file = new MemoryStream();
        await _old.Store.ExportAsync(file, prefix, Token);
        return file.ToArray();
    }

    private Task<StoreBackup> ImportAsync(byte[] file, ImportOptions? options = null) => _new.Store.ImportAsync(new MemoryStream(file), options, Token);

    private async Task<T> AssertUnchangedAsync<T>(byte[] file, bool isSeekable = true)
        where T : Exception
    {
        var before = _newCluster.State;
        var error = await Assert.ThrowsAsync<T>(() => _new.Store.ImportAsync(new WatchedStream(file) { IsSeekable = isSeekable }, cancellationToken: Token));
        Assert.Same(before, _newCluster.State);
        return error;
    }
}
