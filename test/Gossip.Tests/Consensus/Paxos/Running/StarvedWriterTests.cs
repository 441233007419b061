using Gossip.Paxos;
using Gossip.PaxosHost;
using Xunit;

namespace Gossip.Tests.Paxos.Running;

/// <summary>A <see cref="StorageWriter"/> with a bad disk, in a process whose thread pool runs nothing at all.</summary>
[Real]
public sealed class StarvedWriterTests
{
    [Theory]
    [InlineData(nameof(Failed_write_is_retried))]
    [InlineData(nameof(Hanging_disk_does_not_block_the_close))]
    public Task Writer_needs_no_thread_pool(string scenario) => StarvedPool.InOwnProcessAsync(typeof(StarvedWriterTests), scenario);

    internal static async Task Failed_write_is_retried()
    {
        using var answered = new ManualResetEventSlim();
        await using var writer = new StorageWriter(new BadDisk(), _ => { }, TimeProvider.System);
        var record = new PromiseRecord(new Ballot(1, PaxosCluster.Life(1)));

        await StarvedPool.DuringAsync(() =>
        {
            writer.Append(record, new CheckpointRecord(default, default, default, default, null), answered.Set);
            StarvedPool.WaitUntil(() => answered.IsSet);
        });
    }

    internal static Task Hanging_disk_does_not_block_the_close() => StarvedPool.DuringAsync(static () =>
    {
        var writer = new StorageWriter(new BadDisk { HasLongLog = true }, _ => { }, TimeProvider.System);
        var disposal = writer.DisposeAsync().AsTask();
        StarvedPool.WaitUntil(() => disposal.IsCompletedSuccessfully);
        Assert.False(writer.Closing.IsCompleted);
    });

    /// <summary>Its first write fails, and a checkpoint never ends.</summary>
    private sealed class BadDisk : IAcceptorStorage
    {
        private int _appends;

        public Guid Id => Guid.AllBitsSet;

        public bool IsDurable => true;

        public Acceptor? Recovered => null;

        public Action? BackgroundFailed { get; set; }

        public bool HasLongLog { get; init; }

        public ValueTask AppendAsync(IReadOnlyList<AcceptorRecord> records, Func<CheckpointRecord> checkpoint, CancellationToken cancellationToken) =>
            ++_appends > 1 ? ValueTask.CompletedTask : throw new TableStoreException(TableStoreFailure.Unwritable, "full");

        public void Compact(CancellationToken cancellationToken) => Thread.Sleep(Timeout.Infinite);

        public ValueTask RepairAsync() => throw new NotSupportedException();

        public void MarkOutdated() => throw new NotSupportedException();

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
