using Gossip.Messaging;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Messaging.Lanes;

public sealed class WriteCoalescerTests
{
    private readonly TestClock _time = new();
    private readonly Queue<IThreadPoolWorkItem> _markers = new();
    private readonly List<IThreadPoolWorkItem> _released = [];
    private readonly WorkItem _write = new(static () => { });
    private readonly WriteCoalescer _callers;

    public WriteCoalescerTests() => _callers = new(_time, _markers.Enqueue, _released.Add);

    [Fact]
    public void Single_caller_costs_no_marker_and_holds_no_write()
    {
        _callers.OnResuming(hasCompany: false);

        Assert.Empty(_markers);
        Assert.False(_callers.AreBusy);
        Assert.False(_callers.TryHold(_write));
    }

    [Fact]
    public void Last_marker_releases_the_write_and_nothing_is_queued_meanwhile()
    {
        Resume(3);
        Assert.True(_callers.TryHold(_write));

        _markers.Dequeue().Execute();
        _markers.Dequeue().Execute();
        Assert.Empty(_released);
        _markers.Dequeue().Execute();

        Assert.Same(_write, Assert.Single(_released));
        Assert.Empty(_markers);
        Assert.False(_callers.TryHold(_write));
    }

    [Fact]
    public void Endless_burst_releases_the_write_after_the_patience()
    {
        Resume(2);
        Assert.True(_callers.TryHold(_write));
        _time.Advance(WriteCoalescer.MaxDelay);
        Resume(2);

        _markers.Dequeue().Execute();

        Assert.Single(_released);
    }

    [Fact]
    public void Marker_that_never_runs_holds_each_write_for_at_most_12_ms()
    {
        Resume(2);
        for (var phase = 1; phase <= 20; phase++)
        {
            Assert.True(_callers.TryHold(_write));
            for (var waited = 0; waited < 12; waited++)
            {
                _time.Advance(TimeSpan.FromMilliseconds(1));
            }

            Assert.Equal(phase, _released.Count);
            _time.Advance(TimeSpan.FromMilliseconds(1));
        }
    }

    [Fact]
    public void Callers_count_as_busy_only_shortly_after_a_burst()
    {
        Resume(2);
        _markers.Dequeue().Execute();
        _markers.Dequeue().Execute();
        Assert.True(_callers.AreBusy);

        _time.Advance(WriteCoalescer.BurstGap);

        Assert.False(_callers.AreBusy);
    }

    [Fact]
    public void Each_held_write_is_released_once_although_threads_race()
    {
        var held = 0;
        var released = 0;
        var callers = new WriteCoalescer(_time, static _ => { }, _ => Interlocked.Increment(ref released));

        Parallel.For(0, 50_000, _ =>
        {
            callers.OnResuming(hasCompany: true);
            Hold();
            ((IThreadPoolWorkItem)callers).Execute();
            Hold();
        });

        Assert.Equal(held, released);

        void Hold()
        {
            if (callers.TryHold(_write))
            {
                Interlocked.Increment(ref held);
            }
        }
    }

    private void Resume(int count)
    {
        for (var left = count - 1; left >= 0; left--)
        {
            _callers.OnResuming(hasCompany: left > 0);
        }
    }
}
