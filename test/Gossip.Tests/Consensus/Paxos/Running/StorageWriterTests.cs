using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Tests.Messaging;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Paxos.Running;

[Real]
public sealed class StorageWriterTests
{
    private static readonly PromiseRecord Record = new(new Ballot(1, PaxosCluster.Life(1)));
    private static readonly CheckpointRecord Checkpoint = new(default, default, default, default, null);

    [Fact]
    public async Task Answer_is_sent_only_after_its_record_and_earlier_ones_are_stored()
    {
        var store = new GatedStorage();
        await using var writer = new StorageWriter(store, _ => { }, TimeProvider.System);
        List<int> left = [];
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        writer.Append(Record, Checkpoint, () => left.Add(1));
        writer.Append(null, null, () =>
        {
            left.Add(2);
            done.SetResult();
        });
        await store.Asked.Task.InTime();
        Assert.Empty(left);
        store.Gate.SetResult();
        await done.Task.InTime();
        Assert.Equal([1, 2], left);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task No_answer_is_sent_after_a_permanent_store_failure(bool isKnown)
    {
        var store = new GatedStorage();
        var failed = new TaskCompletionSource<DiskCondition>(TaskCreationOptions.RunContinuationsAsynchronously);
        var writer = new StorageWriter(store, condition => failed.TrySetResult(condition), TimeProvider.System);
        var left = 0;
        writer.Append(Record, Checkpoint, () => left++);
        Exception error = isKnown ? new TableStoreException(TableStoreFailure.InUse, "taken") : new InvalidOperationException("unexpected");
        store.Gate.SetException(error);
        Assert.Equal(new DiskCondition(error, IsPermanent: true), await failed.Task.InTime());
        writer.Append(Record, Checkpoint, () => left++);
        writer.Append(null, null, () => left++);
        await writer.DisposeAsync();
        Assert.Equal(0, left);
        Assert.Equal(1, store.Appends);
        Assert.True(store.IsDisposed);
    }

    [Theory]
    [InlineData(3, 0)]
    [InlineData(9, 2)]
    [InlineData(1, 2, true)]
    public async Task Failed_write_is_retried_and_reported_if_it_takes_long_or_a_flush_failed(int failures, int told, bool isFlush = false)
    {
        var clock = new TestClock();
        var store = new GatedStorage { Failures = failures, Cause = isFlush ? new DiskFlushException(5) : null };
        store.Gate.SetResult();
        List<DiskCondition> conditions = [];
        var answered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var writer = new StorageWriter(store, conditions.Add, clock);
        writer.Append(Record, Checkpoint, answered.SetResult);
        await Awaiting.UntilAsync(() =>
        {
            clock.AdvanceToNext();
            return answered.Task.IsCompleted;
        });
        Assert.Equal(failures + 1, store.Appends);
        Assert.Equal(told, conditions.Count);
        Assert.All(conditions, condition => Assert.False(condition.IsPermanent));
        Assert.Null(conditions.LastOrDefault().Error);
    }

    [Fact]
    public async Task Failed_checkpoint_is_reported_at_once_and_holds_replies_until_it_is_repaired()
    {
        var clock = new TestClock();
        var store = new GatedStorage { Failures = 1, Cause = new CheckpointException(new IOException("full")) };
        var conditions = System.Threading.Channels.Channel.CreateUnbounded<DiskCondition>();
        var answered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var writer = new StorageWriter(store, condition => conditions.Writer.TryWrite(condition), clock);
        writer.Repair();
        Assert.Same(store.Cause, (await NextAsync()).Error!.InnerException);
        writer.Append(null, null, answered.SetResult);
        await Awaiting.UntilAsync(() =>
        {
            clock.AdvanceToNext();
            return store.Appends == 2;
        });
        Assert.False(answered.Task.IsCompleted);
        store.Gate.SetResult();
        await answered.Task.InTime();
        Assert.Equal(default, await NextAsync());

        Task<DiskCondition> NextAsync() => conditions.Reader.ReadAsync(TestContext.Current.CancellationToken).AsTask().InTime();
    }

    [Fact]
    public async Task Full_disk_does_not_block_a_stop()
    {
        var store = new GatedStorage { Failures = int.MaxValue };
        var writer = new StorageWriter(store, _ => { }, new TestClock());
        var left = 0;
        writer.Append(Record, Checkpoint, () => left++);
        await store.Asked.Task.InTime();
        await writer.DisposeAsync().AsTask().InTime();
        Assert.Equal((0, true), (left, store.IsDisposed));
    }

    [Fact]
    public async Task Superseded_store_records_it_and_sends_no_more_answers()
    {
        var store = new GatedStorage();
        store.Gate.SetResult();
        var writer = new StorageWriter(store, _ => { }, TimeProvider.System);
        var left = 0;
        writer.MarkOutdated();
        writer.Append(Record, Checkpoint, () => left++);
        writer.Append(null, null, () => left++);
        await writer.DisposeAsync();
        Assert.Equal((0, 0, true), (left, store.Appends, store.IsSuperseded));
    }

    [Fact]
    public async Task Hanging_disk_does_not_block_a_stop()
    {
        var clock = new TestClock();
        var store = new GatedStorage();
        var writer = new StorageWriter(store, _ => { }, clock);
        writer.Append(Record, Checkpoint, () => { });
        await store.Asked.Task.InTime();
        var closed = writer.DisposeAsync().AsTask();
        Assert.False(closed.IsCompleted);
        clock.AdvanceToNext();
        await closed.InTime();
        Assert.False(store.IsDisposed); // it is still written
        store.Gate.SetResult();
        await Awaiting.UntilAsync(() => store.IsDisposed);
    }

    [Fact]
    public async Task Stop_begins_a_checkpoint_of_a_long_log_and_cancels_it_if_it_is_slow()
    {
        var clock = new TestClock();
        var store = new GatedStorage { HasLongLog = true };
        var closed = new StorageWriter(store, _ => { }, clock).DisposeAsync().AsTask();
        await store.Asked.Task.InTime();
        Assert.False(closed.IsCompleted);
        clock.AdvanceToNext();
        await closed.InTime();
        Assert.True(store.IsDisposed);
    }

    private sealed class GatedStorage : IAcceptorStorage
    {
        public TaskCompletionSource Gate { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Asked { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public int Appends { get; private set; }

        /// <summary>How many writes fail before one works.</summary>
        public int Failures { get; init; }

        public Exception? Cause { get; init; }

        public bool IsSuperseded { get; private set; }

        public bool IsDisposed { get; private set; }

        public Guid Id => Guid.AllBitsSet;

        public bool IsDurable => true;

        public Acceptor? Recovered => null;

        public Action? BackgroundFailed { get; set; }

        public bool HasLongLog { get; init; }

        public void Compact(CancellationToken cancellationToken)
        {
            Asked.SetResult();
            cancellationToken.WaitHandle.WaitOne();
        }

        public ValueTask RepairAsync() => AppendAsync([], () => Checkpoint, CancellationToken.None);

        public async ValueTask AppendAsync(IReadOnlyList<AcceptorRecord> records, Func<CheckpointRecord> checkpoint, CancellationToken cancellationToken)
        {
            Appends++;
            Asked.TrySetResult();
            if (Appends <= Failures)
            {
                throw new TableStoreException(TableStoreFailure.Unwritable, "full", Cause);
            }

            await Gate.Task;
        }

        public void MarkOutdated() => IsSuperseded = true;

        public ValueTask DisposeAsync()
        {
            IsDisposed = true;
            return ValueTask.CompletedTask;
        }
    }
}
