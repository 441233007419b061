using System.Runtime.CompilerServices;
using Gossip.Coordination;
using Gossip.Paxos;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Paxos.Storage;

/// <summary>Tests directories of version 2, and the proportion of checkpoints to the log.</summary>
[Real]
public sealed class LargeDirectoryTests : IAsyncDisposable
{
    private readonly StoredVoter _voter = new();

    public ValueTask DisposeAsync() => _voter.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Checkpoint_begins_when_the_log_is_as_large_as_the_last_one(bool isLarge)
    {
        await _voter.OpenAsync();
        await _voter.InstallAsync(StoredVoter.Large(200) with { IsLarge = isLarge });
        var (files, size, writes) = (_voter.Files(), _voter.SizeOf("checkpoint*"), 0);
        for (; _voter.Files().SequenceEqual(files); writes++)
        {
            await _voter.WriteAsync(size: 500);
        }

        Assert.InRange(writes, size / 750, size / 500); // a record takes less than 250 bytes besides its value
        Assert.Equal((isLarge, isLarge ? 2 : 1), (_voter.IsCheckpointPending, _voter.Version));
        _voter.RunCheckpoint();
        Assert.Equal(
            isLarge ? ["checkpoint", "checkpoint-2", "flushed", "identity", "lock", "log-2"] : ["checkpoint", "flushed", "identity", "lock", "log-2"],
            _voter.Files());
        await AssertReopensAsync();
    }

    [Fact]
    public async Task Directory_that_has_held_events_keeps_a_version_that_the_last_release_refuses()
    {
        await _voter.OpenAsync();
        await _voter.InstallAsync(StoredVoter.Large(20) with { BacklogLimit = 4096 });
        while (!_voter.IsCheckpointPending)
        {
            await _voter.WriteAsync(size: 500);
        }

        _voter.RunCheckpoint();
        await AssertReopensAsync();

        Assert.Equal((3, 4096), (_voter.Version, _voter.State.BacklogLimit));
    }

    [Fact]
    public async Task Whole_value_costs_only_its_difference_from_the_durable_state()
    {
        await StartAsync(entries: 20, size: 20_000);
        await _voter.InstallAsync(_voter.State);
        Assert.InRange(_voter.SizeOf("log-*"), 1, 300);
        await _voter.AcceptAsync(StoredVoter.With(_voter.State, "late", 1));
        Assert.InRange(_voter.SizeOf("log-*"), 300, 3000);
        await AssertReopensAsync();

        // A successor starts from the value of the lost register, also after a restart.
        await _voter.BindAsync();
        await AssertReopensAsync();
        await _voter.AcceptAsync(StoredVoter.With((CoordinationState)_voter.Acceptor.PreviousValue!.State, "successor", 1));
        await AssertReopensAsync();
        Assert.InRange(_voter.SizeOf("log-*"), 300, 6000);

        // Its checkpoint has their common entries once.
        _voter.Storage.RunInBackground = static action => action();
        while (!_voter.Files().Any(static name => name.StartsWith("checkpoint-", StringComparison.Ordinal) && name != "checkpoint-1"))
        {
            await _voter.AcceptAsync(StoredVoter.With(_voter.State, "k", 1, size: 20_000));
        }

        Assert.InRange(_voter.SizeOf("checkpoint-*"), 400_000, 790_000);
        await AssertReopensAsync();
    }

    [Fact]
    public async Task Checkpoint_is_flushed_in_steps()
    {
        List<long> sizes = [0];
        await _voter.OpenAsync(frameBytes: 100_000);
        _voter.BeforeStep = _ => sizes.Add(_voter.SizeOf("checkpoint-*"));
        await _voter.InstallAsync(StoredVoter.Large(40, size: 40_000));
        Assert.InRange(sizes[^1], 1_600_000, 1_700_000);
        Assert.All(sizes.Zip(sizes.Skip(1)), static step => Assert.InRange(step.Second - step.First, 0, 400_000));
    }

    [Fact]
    public async Task Writes_go_on_during_a_checkpoint_until_the_log_is_twice_its_limit()
    {
        await StartAsync(entries: 50);
        await _voter.WriteUntilCheckpointAsync();
        var (limit, writes) = (_voter.SizeOf("checkpoint-*"), 0);
        Thread? writer = null;
        var writing = Task.Factory.StartNew(
            () =>
            {
                for (writer = Thread.CurrentThread; _voter.Checkpoints == 1; Interlocked.Increment(ref writes))
                {
                    Assert.True(writes < limit / 200 || !_voter.IsCheckpointPending, "The log grows without bound.");
                    _voter.WriteAsync().GetAwaiter().GetResult();
                }
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
        await Awaiting.UntilAsync(
            () => writing.IsCompleted || (Volatile.Read(ref writes) >= limit / 500 && writer!.ThreadState.HasFlag(ThreadState.WaitSleepJoin)));
        Assert.False(writing.IsCompleted, writing.Exception?.ToString());

        _voter.RunCheckpoint();
        await writing.InTime();
        await AssertReopensAsync();
    }

    [Fact]
    public async Task Checkpoints_on_workers_lose_none_of_the_concurrent_writes()
    {
        await StartAsync(entries: 20);
        await _voter.OpenAsync(usesWorkers: true);
        var onPool = 0;
        var caller = Environment.CurrentManagedThreadId;
        _voter.BeforeStep = _ => onPool += Environment.CurrentManagedThreadId != caller && Thread.CurrentThread.IsThreadPoolThread ? 1 : 0;
        for (var i = 0; i < 300; i++)
        {
            await _voter.WriteAsync(); // completes on this thread
        }

        Assert.Equal(0, onPool);
        Assert.DoesNotContain("checkpoint-1", _voter.Files());
        await AssertReopensAsync();
    }

    [Fact]
    public async Task Failed_checkpoint_is_announced_frees_its_space_and_is_replaced()
    {
        await StartAsync(entries: 20);
        await _voter.WriteUntilCheckpointAsync();
        await _voter.WriteAsync();
        _voter.BeforeStep = static step => _ = step == DiskStep.FlushFile ? throw new DiskFlushException(FailingFsync.NoSpace) : 0;
        _voter.RunCheckpoint();
        Assert.Equal(1, _voter.BackgroundFailures);
        Assert.DoesNotContain("checkpoint-2", _voter.Files());

        var error = await Assert.ThrowsAsync<TableStoreException>(async () => await _voter.Storage.RepairAsync());
        Assert.IsType<CheckpointException>(error.InnerException);
        var logs = _voter.SizeOf("log-*");
        await Assert.ThrowsAsync<TableStoreException>(async () => await _voter.Storage.RepairAsync());
        Assert.Equal(logs, _voter.SizeOf("log-*"));

        _voter.BeforeStep = null;
        await _voter.Storage.RepairAsync();
        Assert.Equal(["checkpoint", "checkpoint-3", "flushed", "identity", "lock", "log-3"], _voter.Files());
        await AssertReopensAsync();
    }

    [Fact]
    public async Task Checkpoint_changes_nothing_after_another_process_opened_the_directory()
    {
        await StartAsync(entries: 20);
        await _voter.WriteUntilCheckpointAsync();
        var identity = StorageDirectory.PeekIdentity(_voter.Path)! with { OpenToken = Guid.AllBitsSet };
        var list = _voter.Read()["checkpoint"];
        _voter.BeforeStep = _ => File.WriteAllBytes(_voter.Of("identity"), LogFrame.Encode(0, identity.Encode()));
        _voter.RunCheckpoint();

        Assert.Equal(list, _voter.Read()["checkpoint"]);
        Assert.Equal(TableStoreFailure.InUse, (await Assert.ThrowsAsync<TableStoreException>(() => _voter.WriteAsync())).Failure);
    }

    /// <summary>The list and the last write may be only in the page cache. All else was flushed before them.</summary>
    [Fact]
    public async Task Start_writes_only_the_list_and_the_last_write_anew()
    {
        Skipping.Unless(!OperatingSystem.IsWindows(), "Windows does not replace a file that the test holds open.");
        await StartAsync(entries: 200);
        for (var i = 0; i < 30; i++)
        {
            await _voter.WriteAsync();
        }

        await _voter.CloseAsync();
        var before = _voter.Read();
        await using var list = new FileStream(_voter.Of("checkpoint"), FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        await AssertReopensAsync();
        await _voter.CloseAsync();
        var after = _voter.Read();
        Assert.Equal(before["checkpoint-1"], after["checkpoint-1"]);
        Assert.Equal(before["log-1"], after["log-1"]);
        Assert.InRange(after["log-2"].Length, 200, 500);

        list.SetLength(0);
        File.WriteAllBytes(_voter.Of("log-1"), before["log-1"][..before["log-1"].AsSpan().IndexOf(after["log-2"])]);
        for (var start = 0; start < 3; start++)
        {
            await AssertReopensAsync();
            await _voter.WriteAsync();
        }

        Assert.Equal(["checkpoint", "checkpoint-1", "flushed", "identity", "lock", "log-1", "log-5"], _voter.Files());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Long_log_is_compacted_before_a_stop_unless_that_is_cancelled(bool isCancelled)
    {
        await StartAsync(entries: 200);
        await _voter.OpenAsync(usesWorkers: true);
        for (var writes = 0; !_voter.Storage.HasLongLog; writes++)
        {
            Assert.InRange(writes, 0, 40);
            await _voter.WriteAsync();
        }

        using var stop = new CancellationTokenSource();
        var caller = Thread.CurrentThread;
        _voter.BeforeStep = _ => (isCancelled && Thread.CurrentThread != caller ? stop : null)?.Cancel();
        _voter.Storage.Compact(stop.Token);
        _voter.BeforeStep = null;
        Assert.Equal(isCancelled, _voter.Storage.HasLongLog);
        await AssertReopensAsync();
    }

    [Fact]
    public async Task Store_keeps_no_earlier_state_alive()
    {
        await StartAsync(entries: 20);
        await _voter.OpenAsync();
        var recovered = Watch();
        await _voter.WriteUntilCheckpointAsync();
        var saved = Watch();
        _voter.RunCheckpoint();
        await _voter.WriteAsync();
        GC.Collect();
        Assert.Equal((false, false), (recovered.IsAlive, saved.IsAlive));

        [MethodImpl(MethodImplOptions.NoInlining)]
        WeakReference Watch() => new(_voter.State);
    }

    [Theory]
    [InlineData("checkpoint")]
    [InlineData("checkpoint-1")]
    [InlineData("log-1")]
    public async Task Listed_file_that_is_missing_cut_or_changed_is_refused(string name)
    {
        await StartAsync(entries: 20);
        await _voter.WriteUntilCheckpointAsync();
        await _voter.CloseAsync();
        var files = _voter.Read();
        var length = files[name].AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
        await AssertRefusedAsync(files.Where(file => file.Key != name).ToDictionary());
        foreach (var at in Enumerable.Range(0, 20).Select(i => i * (length - 1) / 19))
        {
            await AssertRefusedAsync(new(files) { [name] = files[name][..at] });
            await AssertRefusedAsync(new(files) { [name] = [.. files[name][..at], (byte)(files[name][at] ^ 1), .. files[name][(at + 1)..]] });
        }

        async Task AssertRefusedAsync(Dictionary<string, byte[]> damaged)
        {
            _voter.Restore(damaged);
            var error = await Assert.ThrowsAsync<TableStoreException>(() => _voter.OpenAsync());
            Assert.Equal(TableStoreFailure.Damaged, error.Failure);
            Assert.Contains($"'{name}'", error.Message, StringComparison.Ordinal);
            Assert.Equal(damaged.Keys.Order(), _voter.Read().Keys.Order());
        }
    }

    [Fact]
    public async Task Mark_of_an_outdated_store_stops_the_checkpoint_and_can_be_retried()
    {
        await StartAsync(entries: 20);
        await _voter.OpenAsync(usesWorkers: true);
        while (!_voter.Files().Contains("log-3"))
        {
            await _voter.WriteAsync();
        }

        var caller = Environment.CurrentManagedThreadId;
        _voter.BeforeStep = step => _ = step == DiskStep.FlushDirectory && Environment.CurrentManagedThreadId == caller ? throw new IOException("injected") : 0;
        Assert.Equal(TableStoreFailure.Unwritable, Assert.Throws<TableStoreException>(_voter.Storage.MarkOutdated).Failure);
        _voter.BeforeStep = null;
        _voter.Storage.MarkOutdated();
        Assert.Equal(TableStoreFailure.Superseded, (await Assert.ThrowsAsync<TableStoreException>(() => _voter.OpenAsync())).Failure);
    }

    [Fact]
    public async Task Directory_of_a_later_version_is_refused_as_too_new()
    {
        await StartAsync(entries: 1);
        await _voter.CloseAsync();
        File.WriteAllBytes(_voter.Of("identity"), LogFrame.Encode(0, (StorageDirectory.PeekIdentity(_voter.Path)! with { Version = 4 }).Encode()));
        Assert.Equal(TableStoreFailure.TooNew, (await Assert.ThrowsAsync<TableStoreException>(() => _voter.OpenAsync())).Failure);
    }

    private async Task StartAsync(int entries, int size = 200)
    {
        await _voter.OpenAsync();
        await _voter.InstallAsync(StoredVoter.Large(entries, size));
    }

    private async Task AssertReopensAsync() => Assert.Equal(StoredVoter.Describe(_voter.Acknowledged), await _voter.OpenAsync());
}
