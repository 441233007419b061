using System.Runtime.InteropServices;
using Gossip.Transport;
using Xunit;

namespace Gossip.Tests.Transport;

public sealed class FrameQueueTests
{
    private const int Capacity = 100;
    private static readonly byte[] Half = new byte[(Capacity / 2) - FrameFormat.LengthSize];

    [Fact]
    public async Task Writer_takes_all_queued_frames_in_order()
    {
        var queue = new FrameQueue(Capacity);
        var wake = queue.WaitAsync();
        Assert.False(wake.IsCompleted);

        Assert.Equal(EnqueueResult.Queued, queue.TryEnqueue(new([1])));
        Assert.Equal(EnqueueResult.Queued, queue.TryEnqueue(new([2, 3])));

        await wake.AsTask().InTime();
        Assert.Equal([1, 0, 0, 0, 1, 2, 0, 0, 0, 2, 3], queue.Take().ToArray());
    }

    [Fact]
    public void Past_burst_does_not_enlarge_the_buffer_of_a_large_frame()
    {
        var queue = new FrameQueue(capacity: 4 << 20);
        var snapshot = new byte[900_000];
        for (var i = 0; i < 4; i++)
        {
            Assert.Equal(EnqueueResult.Queued, queue.TryEnqueue(new(snapshot)));
        }

        queue.Take();
        queue.Release();

        queue.TryEnqueue(new(snapshot));

        Assert.True(MemoryMarshal.TryGetArray(queue.Take(), out var batch));
        Assert.Equal(1 << 20, batch.Array!.Length);
    }

    [Fact]
    public void Frame_is_sealed_into_the_queue_if_its_sealed_size_fits()
    {
        var (queue, seal) = (new FrameQueue(capacity: 13), new CountingSeal());

        Assert.Equal(EnqueueResult.Queued, queue.TryEnqueue(new([7, 8]) { Seal = seal }));
        Assert.Equal(EnqueueResult.Full, queue.TryEnqueue(new([7, 8]) { Seal = seal }));
        Assert.Equal(EnqueueResult.Queued, queue.TryEnqueue(new([9]) { Seal = seal }));

        Assert.Equal([3, 0, 0, 0, 1, 7, 8, 2, 0, 0, 0, 2, 9], queue.Take().ToArray());
    }

    [Fact]
    public void Bulk_frames_fill_only_their_share_of_the_queue()
    {
        var queue = new FrameQueue(Capacity, bulkShare: Capacity / 2);
        Assert.Equal(EnqueueResult.Queued, queue.TryEnqueue(new(Half) { IsBulk = true }));
        Assert.False(queue.Release().HasRoomForBulk); // only a refusal asks for room
        Assert.Equal(EnqueueResult.Full, queue.TryEnqueue(new([1]) { IsBulk = true }));
        Assert.Equal(EnqueueResult.Queued, queue.TryEnqueue(new([2])));

        _ = queue.Take();
        Assert.Equal(EnqueueResult.Full, queue.TryEnqueue(new([1]) { IsBulk = true })); // what is being written counts
        Assert.True(queue.Release().HasRoomForBulk);
        Assert.False(queue.Release().HasRoomForBulk); // it is reported once
        Assert.Equal(EnqueueResult.Queued, queue.TryEnqueue(new([1]) { IsBulk = true }));
        queue.Close();
        Assert.Equal(EnqueueResult.Closed, queue.TryEnqueue(new([1]) { IsBulk = true }));
    }

    [Fact]
    public void Bulk_frame_larger_than_its_share_is_queued_alone()
    {
        var queue = new FrameQueue(Capacity, bulkShare: 1);
        Assert.Equal(EnqueueResult.Queued, queue.TryEnqueue(new(Half) { IsBulk = true }));
        Assert.Equal(EnqueueResult.Full, queue.TryEnqueue(new(Half) { IsBulk = true }));
    }

    [Fact]
    public void Flush_writes_all_held_frames_on_the_callers_thread()
    {
        var queue = new FrameQueue(Capacity);
        List<(int Thread, byte[] Bytes)> written = [];
        _ = WriteAsync();

        queue.TryEnqueue(new([1]) { AwaitsFlush = true });
        queue.TryEnqueue(new([2]) { AwaitsFlush = true });
        Assert.Empty(written);

        queue.Flush();
        var (thread, bytes) = Assert.Single(written);
        Assert.Equal(Environment.CurrentManagedThreadId, thread);
        Assert.Equal([1, 0, 0, 0, 1, 1, 0, 0, 0, 2], bytes);
        queue.Flush();
        Assert.Single(written);
        queue.Close();

        async Task WriteAsync()
        {
            while (true)
            {
                await queue.WaitAsync().ConfigureAwait(false);
                var batch = queue.Take();
                if (batch.IsEmpty)
                {
                    return;
                }

                written.Add((Environment.CurrentManagedThreadId, batch.ToArray()));
                queue.Release();
            }
        }
    }

    [Fact]
    public async Task Frame_held_during_a_write_is_written_next_on_another_thread()
    {
        var queue = new FrameQueue(Capacity);
        var wake = queue.WaitAsync();
        queue.TryEnqueue(new([1]) { AwaitsFlush = true });
        queue.Flush();
        await wake;
        queue.Take();

        queue.TryEnqueue(new([2]) { AwaitsFlush = true });
        queue.Flush();

        Assert.True(queue.Release().MustYield);
        Assert.False(queue.Release().MustYield); // by now it runs on another
        Assert.True(queue.WaitAsync().AsTask().IsCompletedSuccessfully);
        Assert.Equal([1, 0, 0, 0, 2], queue.Take().ToArray());
    }

    [Fact]
    public void Bytes_being_written_count_against_the_capacity()
    {
        var queue = new FrameQueue(Capacity);
        Fill(queue);
        queue.Take();
        Assert.Equal(EnqueueResult.Full, queue.TryEnqueue(new([1])));

        queue.Release();
        Assert.Equal(EnqueueResult.Queued, queue.TryEnqueue(new([1])));
    }

    [Fact]
    public void Frame_larger_than_the_queue_is_queued_alone()
    {
        var queue = new FrameQueue(Capacity);

        Assert.Equal(EnqueueResult.Queued, queue.TryEnqueue(new(new byte[2 * Capacity])));
        Assert.Equal(EnqueueResult.Full, queue.TryEnqueue(new([1])));
    }

    [Fact]
    public async Task Waiting_senders_are_served_in_order_and_never_overtaken()
    {
        var queue = new FrameQueue(Capacity);
        Fill(queue);
        var large = queue.EnqueueAsync(new byte[Capacity - FrameFormat.LengthSize], CancellationToken.None).AsTask();
        var small = queue.EnqueueAsync(new byte[] { 7 }, CancellationToken.None).AsTask();

        queue.Take();
        queue.Release();
        Assert.Equal(EnqueueResult.Queued, await large.InTime());
        Assert.False(small.IsCompleted);
        Assert.Equal(EnqueueResult.Full, queue.TryEnqueue(new([1])));

        queue.Take();
        queue.Release();
        Assert.Equal(EnqueueResult.Queued, await small.InTime());
        Assert.Equal([1, 0, 0, 0, 7], queue.Take().ToArray());
    }

    [Fact]
    public async Task Cancelled_sender_queues_nothing_and_lets_the_next_one_in()
    {
        var queue = new FrameQueue(Capacity);
        queue.TryEnqueue(new(Half));
        using var stop = new CancellationTokenSource();
        var tooLarge = queue.EnqueueAsync(new byte[Capacity], stop.Token).AsTask();
        var fits = queue.EnqueueAsync(new byte[] { 7 }, CancellationToken.None).AsTask();

        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => tooLarge.InTime());
        Assert.Equal(EnqueueResult.Queued, await fits.InTime());
    }

    [Fact]
    public async Task Close_refuses_waiting_senders_and_keeps_queued_frames()
    {
        var queue = new FrameQueue(Capacity);
        Fill(queue);
        var waiting = queue.EnqueueAsync(Half, CancellationToken.None).AsTask();

        queue.Close();

        Assert.Equal(EnqueueResult.Closed, await waiting.InTime());
        Assert.Equal(EnqueueResult.Closed, queue.TryEnqueue(new([1])));
        Assert.Equal(Capacity, queue.Take().Length);
        queue.Release();
        await queue.WaitAsync().AsTask().InTime();
        Assert.True(queue.Take().IsEmpty);
    }

    [Fact]
    public async Task Abort_fails_waiting_senders_and_returns_unsent_frames()
    {
        var queue = new FrameQueue(Capacity);
        queue.TryEnqueue(new(Half));
        queue.Take();
        queue.TryEnqueue(new(Half.AsSpan()[1..]));
        var waiting = queue.EnqueueAsync(Half, CancellationToken.None).AsTask();
        var cause = new InvalidOperationException("broken");

        queue.Abort(cause);

        Assert.Same(cause, (await Assert.ThrowsAsync<IOException>(() => waiting.InTime())).InnerException);
        await queue.WaitAsync().AsTask().InTime();
        Assert.True(queue.Take().IsEmpty);
        Assert.Equal(Capacity / 2 - 1, queue.TakeUnsent().Length);
        queue.Discard();
        Assert.True(queue.TakeUnsent().IsEmpty);
    }

    private static void Fill(FrameQueue queue)
    {
        Assert.Equal(EnqueueResult.Queued, queue.TryEnqueue(new(Half)));
        Assert.Equal(EnqueueResult.Queued, queue.TryEnqueue(new(Half)));
    }

    /// <summary>Puts the number of its calls before a packet.</summary>
    private sealed class CountingSeal : IFrameSeal
    {
        private byte _count;

        public int Overhead => 1;

        public void Seal(ReadOnlySpan<byte> packet, Span<byte> destination)
        {
            destination[0] = ++_count;
            packet.CopyTo(destination[1..]);
        }
    }
}
