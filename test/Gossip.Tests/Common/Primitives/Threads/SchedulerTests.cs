using Gossip.Primitives;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Primitives;

/// <summary>The library's own threads and timers.</summary>
[Real]
public sealed class SchedulerTests
{
    private static readonly Scheduler Own = Scheduler.For(TimeProvider.System);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Blocking_and_throwing_callbacks_delay_no_other_token()
    {
        var mayEnd = new TaskCompletionSource();
        var sources = Enumerable.Range(0, 20).Select(static _ => new CancellationTokenSource()).ToList();
        foreach (var source in sources)
        {
            source.Token.Register(static () => throw new InvalidOperationException("a user's fault"));
            source.Token.Register(() => mayEnd.Task.Wait(Token));
            Own.Cancel(source);
        }

        await Awaiting.UntilAsync(() => sources.TrueForAll(static source => source.IsCancellationRequested));
        mayEnd.SetResult();
    }

    [Fact]
    public async Task Timer_fires_off_the_pool_and_never_early()
    {
        var delay = TimeSpan.FromMilliseconds(30);
        var fired = new TaskCompletionSource<(bool IsPool, long At)>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var timer = Own.Time.CreateTimer(
            _ => fired.SetResult((Thread.CurrentThread.IsThreadPoolThread, Own.Time.GetTimestamp())), null, TimeSpan.FromDays(1), Timeout.InfiniteTimeSpan);

        var start = Own.Time.GetTimestamp();
        timer.Change(delay, Timeout.InfiniteTimeSpan);

        var (isPool, at) = await fired.Task.InTime();
        Assert.False(isPool);
        Assert.True(Own.Time.GetElapsedTime(start, at) >= delay);
    }

    [Fact]
    public async Task Periodic_timer_repeats_and_cannot_be_revived()
    {
        var count = 0;
        var timer = Own.Time.CreateTimer(_ => Interlocked.Increment(ref count), null, TimeSpan.Zero, TimeSpan.FromMilliseconds(1));
        await Awaiting.UntilAsync(() => Volatile.Read(ref count) >= 3);
        await timer.DisposeAsync();
        Assert.False(timer.Change(TimeSpan.Zero, TimeSpan.Zero));
    }

    /// <summary>Each task completes while the flow is still returning through its awaits, which is when .NET turns to the thread pool.</summary>
    [Fact]
    public async Task Flow_on_a_worker_never_continues_on_the_pool()
    {
        var stepsOnPool = 0;
        await StarvedPool.OnOwnThreadAsync(() => BlockingCall.Run(async () =>
        {
            for (var i = 0; i < 5000 && stepsOnPool == 0; i++)
            {
                await NestedAsync(depth: 8).ConfigureAwait(false);
                stepsOnPool += Thread.CurrentThread.IsThreadPoolThread ? 1 : 0;
            }
        })).InTime();

        Assert.Equal(0, stepsOnPool);

        static async Task NestedAsync(int depth)
        {
            if (depth > 0)
            {
                await NestedAsync(depth - 1).ConfigureAwait(false);
                return;
            }

            var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var resumed = Strand.ResumeCall(done.Task, CancellationToken.None);
            done.SetResult();
            await resumed.ConfigureAwait(false);
        }
    }

    [Fact]
    public async Task Cancelled_wait_for_a_semaphore_takes_no_slot()
    {
        using var semaphore = new SemaphoreSlim(0);
        using var cancellation = new CancellationTokenSource();
        var entering = Strand.EnterAsync(semaphore, new Strand(Own), cancellation.Token);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => entering);

        semaphore.Release();
        await semaphore.WaitAsync(Token).InTime();
    }
}
