using Gossip.Paxos;
using Gossip.Tables;
using Xunit;

namespace Gossip.Tests.Paxos.Storage;

/// <summary>Tests the store on disk, and the files that <c>StorageDirectory</c> keeps for it.</summary>
[Real]
public sealed partial class DiskStorageTests : IDisposable
{
    private const long SmallLog = 600;

    private static readonly ValueFormat Values = new(TableFormat.Instance);
    private static readonly NodeId Node = NodeId.Derive("test", "one");
    private static readonly NodeId OtherNode = NodeId.Derive("test", "two");
    private static readonly Guid ReplicaId = new("11111111-2222-3333-4444-555555555555");

    private readonly string _path = Path.Combine(Path.GetTempPath(), "gossip-store-" + Guid.NewGuid().ToString("N"));

    public void Dispose()
    {
        if (Directory.Exists(_path))
        {
            Directory.Delete(_path, recursive: true);
        }
    }

    [Fact]
    public async Task Appended_records_survive_a_restart_and_starts_are_counted()
    {
        var written = await WriteAsync(5);
        await using var store = Open();
        Assert.Equal(3, store.Ownership.OpenCount);
        Assert.Equal(ReplicaId, store.Id);
        Assert.Equal(written.PromisedBallot, Restore(store).PromisedBallot);
    }

    [Fact]
    public async Task Long_log_is_replaced_by_a_checkpoint_without_loss()
    {
        var written = await WriteAsync(50);
        Assert.Single(Directory.GetFiles(_path, "log-*"));
        Assert.True(LogNumber() > 1);
        await using var store = Open();
        Assert.InRange(new FileInfo(Log()).Length, 0, SmallLog);
        AssertSame(written, Restore(store));
    }

    [Fact]
    public async Task Append_within_the_reserve_keeps_the_file_size()
    {
        await using var store = Open();
        var written = new Acceptor(new AcceptorId(Node, ReplicaId));
        await AppendAsync(store, written);
        var size = new FileInfo(Log()).Length;
        await AppendAsync(store, written);
        Assert.Equal(size, new FileInfo(Log()).Length);
    }

    [Fact]
    public async Task Appends_beyond_the_reserve_are_recovered()
    {
        var written = await WriteAsync(1);
        await using (var growing = DiskStorage.Open(_path, Node, ReplicaId, Values))
        {
            await AppendAsync(growing, written);
            for (var size = new FileInfo(Log()).Length; new FileInfo(Log()).Length == size;)
            {
                await AppendAsync(growing, written);
            }
        }

        await using var store = Open();
        AssertSame(written, Restore(store));
    }

    [Fact]
    public async Task Directory_in_use_cannot_be_opened_again()
    {
        await WriteAsync(1);
        await using var store = Open();
        Assert.Equal(TableStoreFailure.InUse, Assert.Throws<TableStoreException>(() => Open()).Failure);
    }

    [Fact]
    public async Task Directory_of_another_node_is_refused()
    {
        await WriteAsync(1);
        var refused = Assert.Throws<TableStoreException>(() => DiskStorage.Open(_path, OtherNode, ReplicaId, Values));
        Assert.Equal(TableStoreFailure.OfAnotherNode, refused.Failure);
    }

    [Fact]
    public void Path_of_a_file_is_refused_with_its_name()
    {
        File.WriteAllText(_path, "a file");
        try
        {
            var refused = Assert.Throws<TableStoreException>(() => Open());
            Assert.Equal(TableStoreFailure.Unwritable, refused.Failure);
            Assert.Contains(_path, refused.Message, StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(_path);
        }
    }

    [Fact]
    public async Task Deleted_directory_is_reported_as_damaged()
    {
        await using var store = Open();
        Directory.Delete(_path, recursive: true);
        var failed = await Assert.ThrowsAsync<TableStoreException>(() => AppendAsync(store, new Acceptor(new AcceptorId(Node, ReplicaId))));
        Assert.Equal(TableStoreFailure.Damaged, failed.Failure);
    }

    /// <summary>As on file systems without locks: a lock on a deleted file has no effect.</summary>
    [Theory]
    [InlineData(SmallLog)]
    [InlineData(1)]
    public async Task Writes_fail_after_another_process_opened_the_directory(long checkpointBytes)
    {
        Skipping.Unless(!OperatingSystem.IsWindows(), "Windows does not delete a file that is locked.");
        var written = await WriteAsync(3);
        await using var first = DiskStorage.Open(_path, Node, Guid.NewGuid(), Values, checkpointBytes);
        File.Delete(Path.Combine(_path, "lock"));
        await using (var second = DiskStorage.Open(_path, Node, Guid.NewGuid(), Values))
        {
            var failed = await Assert.ThrowsAsync<TableStoreException>(() => AppendAsync(first, Restore(first)));
            Assert.Equal(TableStoreFailure.InUse, failed.Failure);
            Assert.Throws<TableStoreException>(first.MarkOutdated);
            await AppendAsync(second, written);
        }

        await using var third = Open();
        AssertSame(written, Restore(third));
    }

    [Fact]
    public async Task Directory_that_was_unreachable_for_a_while_is_used_again()
    {
        Skipping.Unless(!OperatingSystem.IsWindows(), "Windows does not move a directory with open files.");
        await using var store = Open();
        var acceptor = new Acceptor(new AcceptorId(Node, ReplicaId));
        var moved = _path + "-moved";
        Directory.Move(_path, moved);
        File.CreateSymbolicLink(_path, _path); // a loop, which is an error other than a missing file
        try
        {
            var failed = await Assert.ThrowsAsync<TableStoreException>(() => AppendAsync(store, acceptor));
            Assert.Equal(TableStoreFailure.Unwritable, failed.Failure);
        }
        finally
        {
            File.Delete(_path);
            Directory.Move(moved, _path);
        }

        await AppendAsync(store, acceptor);
    }

    [Fact]
    public async Task A_directory_without_file_locks_is_refused()
    {
        var (exitCode, output) = await ChildTest.RunAsync(
            typeof(DiskStorageTests), nameof(In_a_child_without_file_locks_no_store_opens), ("DOTNET_SYSTEM_IO_DISABLEFILELOCKING", "1"));
        Assert.True(exitCode == 0, output);
    }

    internal void In_a_child_without_file_locks_no_store_opens() =>
        Assert.Equal(TableStoreFailure.NotLockable, Assert.Throws<TableStoreException>(() => Open()).Failure);

    /// <summary>
    /// After a flush that failed the system may show what the disk never got. So whatever is read at a start is written anew before anything is built on it.
    /// </summary>
    [Fact]
    public async Task Start_copies_the_log_to_a_new_file()
    {
        Skipping.Unless(!OperatingSystem.IsWindows(), "Windows does not replace a file that the test holds open.");
        await WriteAsync(3);
        await using var before = new FileStream(Log(), FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        var bytes = await File.ReadAllBytesAsync(Log(), TestContext.Current.CancellationToken);
        await AppendAsync(new Acceptor(new AcceptorId(Node, ReplicaId)), 1);
        using var oldFile = new MemoryStream();
        await before.CopyToAsync(oldFile, TestContext.Current.CancellationToken);
        Assert.Equal(bytes, oldFile.ToArray());
        Assert.NotEqual(bytes, await File.ReadAllBytesAsync(Log(), TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Superseded_store_is_never_opened_again()
    {
        await WriteAsync(1);
        await using (var store = Open())
        {
            store.MarkOutdated();
        }

        Assert.Equal(TableStoreFailure.Superseded, Assert.Throws<TableStoreException>(() => Open()).Failure);
    }

    [Fact]
    public async Task File_of_the_operator_reaches_the_lock_store_and_raises_the_count()
    {
        await WriteAsync(1);
        var lockStore = Directory.CreateDirectory(Path.Combine(_path, "coordination")).FullName;
        await File.WriteAllTextAsync(Path.Combine(_path, "use-anyway"), "", TestContext.Current.CancellationToken);

        await using var store = Open();

        Assert.True(File.Exists(Path.Combine(lockStore, "use-anyway")));
        Assert.False(new ReplicaObservation(store.Id, OpenCount: 500, Generation: 1).ProvesOutdated(store.Id, store.Ownership.OpenCount, generation: 2));
    }

    [Fact]
    public async Task Operator_lifts_the_mark_once_and_finds_the_data()
    {
        var written = await WriteAsync(1);
        await MarkAsync();
        var advice = Assert.Throws<TableStoreException>(() => Open()).Message;
        var file = Path.Combine(_path, "use-anyway");
        Assert.Contains("docs/orleans/recovery.md", advice, StringComparison.Ordinal);
        Assert.Contains($"`{Path.GetFileName(file)}`", Wire.RepositoryFile.Read("docs", "orleans", "recovery.md"), StringComparison.Ordinal);

        await File.WriteAllTextAsync(file, "", TestContext.Current.CancellationToken);
        await using (var store = Open())
        {
            Assert.Equal(written.PromisedBallot, Restore(store).PromisedBallot);
        }

        await MarkAsync();
        Assert.Equal(TableStoreFailure.Superseded, Assert.Throws<TableStoreException>(() => Open()).Failure);

        async Task MarkAsync()
        {
            await using var store = Open();
            store.MarkOutdated();
        }
    }

    /// <summary>The device that is always full stands for the file that cannot be written.</summary>
    [Theory]
    [InlineData("identity.tmp")]
    [InlineData("checkpoint.tmp")]
    public void Full_disk_is_reported_when_the_store_opens(string file)
    {
        Skipping.Unless(File.Exists("/dev/full"), "This system has no /dev/full, a disk that is always full.");
        Directory.CreateDirectory(_path);
        File.CreateSymbolicLink(Path.Combine(_path, file), "/dev/full");
        Assert.Equal(TableStoreFailure.Unwritable, Assert.Throws<TableStoreException>(() => Open()).Failure);
    }

    [Fact]
    public async Task Store_resumes_with_a_checkpoint_when_a_full_disk_has_space()
    {
        Skipping.Unless(File.Exists("/dev/full"), "This system has no /dev/full, a disk that is always full.");
        var written = await WriteAsync(3);
        var log = Log();
        var link = Path.Combine(_path, "checkpoint.tmp");
        await using (var store = DiskStorage.Open(_path, Node, ReplicaId, Values, minLogBytes: 1))
        {
            File.CreateSymbolicLink(link, "/dev/full");
            await FailAsync();
            var bytes = await File.ReadAllBytesAsync(log, TestContext.Current.CancellationToken);
            await FailAsync();
            Assert.Equal(bytes, await File.ReadAllBytesAsync(log, TestContext.Current.CancellationToken)); // nothing is built on what a failed write left

            File.Delete(link);
            await AppendAsync(store, written);

            async Task FailAsync() => Assert.Equal(
                TableStoreFailure.Unwritable, (await Assert.ThrowsAsync<TableStoreException>(() => AppendAsync(store, written))).Failure);
        }

        await using var again = Open();
        Assert.Equal(0, new FileInfo(Log()).Length);
        AssertSame(written, Restore(again));
    }

    [Theory]
    [InlineData(FailingFsync.InputOutputError)]
    [InlineData(FailingFsync.NoSpace)]
    [InlineData(FailingFsync.ReadOnlyFileSystem)]
    public async Task Failed_fsync_fails_the_write_and_the_retry_uses_new_files(int error)
    {
        FailingFsync.SkipIfMissing();
        var written = await WriteAsync(3);
        await using (var store = DiskStorage.Open(_path, Node, ReplicaId, Values))
        {
            await using var failed = OpenShared(Log());
            for (var attempt = 0; attempt < 2; attempt++) // the second attempt writes a checkpoint
            {
                AssertFailedFlush(FailingFsync.OnThread(error, () => AppendAsync(store, written).GetAwaiter().GetResult()));
            }

            await AppendAsync(store, written);
            failed.SetLength(0); // the disk never got this file
        }

        await using var again = Open();
        AssertSame(written, Restore(again));
    }

    [Fact]
    public async Task Reopening_after_a_failed_fsync_relies_on_none_of_the_old_files()
    {
        var written = await WriteAsync(3);
        await using (var store = Open())
        {
            AssertFailedFlush(FailingFsync.OnThread(FailingFsync.InputOutputError, () => AppendAsync(store, written).GetAwaiter().GetResult()));
        }

        await using var log = OpenShared(Log());
        await using var checkpoint = OpenShared(Path.Combine(_path, "checkpoint"));
        await Open().DisposeAsync(); // it reads the failed write from the page cache, and its acceptor may reveal it
        log.SetLength(0);
        checkpoint.SetLength(0);

        await using var again = Open();
        AssertSame(written, Restore(again));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Store_does_not_open_while_fsync_fails(bool exists)
    {
        if (exists)
        {
            await WriteAsync(1);
        }

        AssertFailedFlush(FailingFsync.OnThread(FailingFsync.InputOutputError, () => Open()));
        await Open().DisposeAsync();
    }

    [Fact]
    public async Task File_system_without_fsync_is_used_and_reported_as_unsafe()
    {
        DiskStorage? store = null;
        Assert.Null(FailingFsync.OnThread(FailingFsync.InvalidArgument, () => store = Open()));
        Assert.False(store!.IsSafeFromPowerLoss);
        await store.DisposeAsync();
    }

    private static void AssertFailedFlush(Exception? thrown)
    {
        var error = Assert.IsType<TableStoreException>(thrown);
        Assert.Equal(TableStoreFailure.Unwritable, error.Failure);
        Assert.IsType<DiskFlushException>(error.InnerException);
    }

    private static FileStream OpenShared(string path) => new(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);

    private static Ballot Ballot(int round) => new((ulong)round, new NodeInstance(Node, 1));

    private static void AssertSame(Acceptor expected, Acceptor actual)
    {
        Assert.Equal(expected.PromisedBallot, actual.PromisedBallot);
        Assert.Equal(expected.AcceptedBallot, actual.AcceptedBallot);
        Assert.Equal(expected.Register, actual.Register);
        Assert.Equal(expected.Value!.Position, actual.Value!.Position);
    }

    private static Acceptor Restore(DiskStorage store) => store.Recovered ?? new Acceptor(new AcceptorId(Node, store.Id));

    private DiskStorage Open() => DiskStorage.Open(_path, Node, ReplicaId, Values, SmallLog);

    /// <summary>Reads the log without the zeros at its end, which opening the store removes.</summary>
    private async Task<byte[]> ReadFramesAsync()
    {
        await Open().DisposeAsync();
        return await File.ReadAllBytesAsync(Log(), TestContext.Current.CancellationToken);
    }

    private string Log() => Assert.Single(Directory.GetFiles(_path, "log-*"));

    private int LogNumber() => int.Parse(Log().Split('-')[^1], System.Globalization.CultureInfo.InvariantCulture);

    /// <summary>An acceptor that was bound, and then promised so many ballots, each in a write of its own.</summary>
    private async Task<Acceptor> WriteAsync(int promises)
    {
        var store = Open();
        var acceptor = Restore(store);
        var founders = Configuration.Of(0, [new AcceptorId(Node, ReplicaId)]);
        await store.AppendAsync(
            [acceptor.Bind(ReplicaId, founders.Acceptors[0], RegisterValue.CreateInitial(founders, TableState.Empty))!],
            acceptor.CreateCheckpoint,
            TestContext.Current.CancellationToken);
        await store.DisposeAsync();
        await AppendAsync(acceptor, promises);
        return acceptor;
    }

    private async Task AppendAsync(Acceptor acceptor, int promises)
    {
        await using var store = Open();
        for (var i = 0; i < promises; i++)
        {
            await AppendAsync(store, acceptor);
        }
    }

    /// <summary>Has an acceptor promise one more ballot.</summary>
    private static async Task AppendAsync(DiskStorage store, Acceptor acceptor)
    {
        var record = new PromiseRecord(Ballot((int)acceptor.PromisedBallot.Round + 1));
        acceptor.Apply(record);
        await store.AppendAsync([record], acceptor.CreateCheckpoint, TestContext.Current.CancellationToken);
    }
}
