using Gossip.Primitives;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Primitives;

/// <summary>Quick calls share a thread, and a call that blocks holds up no other.</summary>
[Real]
public class OrderedWorkQueueTests
{
    private readonly OrderedWorkQueue _chain = new(TimeProvider.System);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Calls_that_block_each_get_a_thread(bool afterQuickCalls)
    {
        while (afterQuickCalls && !await RunAsync(() => _chain.IsInBurst, calls: 1_000_000))
        {
            // A burst of so many calls counts as quick on any machine, as soon as it has ended.
        }

        using var barrier = new Barrier(3);
        var results = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => RunAsync(() => barrier.SignalAndWait(Timeout.Infinite, Token))));

        Assert.Equal([true, true, true], results);
    }

    [Fact]
    public async Task Only_the_first_of_several_blocking_calls_costs_the_long_patience()
    {
        var blocked = 0;
        var chain = new OrderedWorkQueue(TimeProvider.System)
        {
            WatchdogDelay = _ => Volatile.Read(ref blocked) < 2 ? TimeSpan.FromMilliseconds(10) : Timeout.InfiniteTimeSpan,
        };
        var isTrusted = false;
        while (!isTrusted)
        {
            var seen = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
            chain.Add(new Work(() => seen.SetResult(chain.IsInBurst), Calls: 1_000_000));
            isTrusted = await seen.Task;
        }

        var end = new TaskCompletionSource();
        using (new DeferredSchedulingScope(runsHere: false))
        {
            for (var i = 0; i < 4; i++)
            {
                chain.Add(new Work(Block, Calls: 1));
            }
        }

        var failure = await Record.ExceptionAsync(() => Awaiting.UntilAsync(() => Volatile.Read(ref blocked) == 4));
        end.SetResult();
        Assert.Null(failure);

        void Block()
        {
            Interlocked.Increment(ref blocked);
            ((IAsyncResult)end.Task).AsyncWaitHandle.WaitOne();
        }
    }

    [Fact]
    public async Task Work_of_many_threads_runs_exactly_once()
    {
        const int Threads = 4, Each = 20_000;
        var (count, done) = (0, new TaskCompletionSource());
        var work = new Work(() => _ = Interlocked.Increment(ref count) == Threads * Each && done.TrySetResult(), Calls: 100);

        Parallel.For(0, Threads * Each, new ParallelOptions { MaxDegreeOfParallelism = Threads }, _ => _chain.Add(work));

        await done.Task.WaitAsync(Token);
        Assert.False(_chain.HasWaiting);
    }

    [Fact]
    public Task Postponed_work_runs_on_its_thread_when_the_outermost_scope_ends() => Task.Run(
        () =>
        {
            var (thread, local) = (0, new AsyncLocal<string>());
            using (new DeferredSchedulingScope(runsHere: true))
            {
                using (new DeferredSchedulingScope(runsHere: false))
                {
                    _chain.Add(new Work(() => (thread, local.Value) = (Environment.CurrentManagedThreadId, "of the call"), Calls: 1));
                }

                Assert.True(_chain.HasWaiting);
            }

            Assert.Equal((Environment.CurrentManagedThreadId, null), (thread, local.Value));
        },
        Token);

    [Fact]
    public void Released_work_does_not_wait_for_the_end_of_the_scope()
    {
        using var ran = new ManualResetEventSlim();
        using var scope = new DeferredSchedulingScope(runsHere: true);
        _chain.Add(new Work(ran.Set, Calls: 1));

        DeferredSchedulingScope.Release();

        Assert.True(ran.Wait(Timeout.Infinite, Token));
    }

    private Task<bool> RunAsync(Func<bool> call, int calls = 1)
    {
        var result = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        _chain.Add(new Work(() => result.SetResult(call()), calls));
        return result.Task;
    }

    private sealed record Work(Action Action, int Calls) : IOrderedWorkItem
    {
        public int Run()
        {
            Action();
            return Calls;
        }
    }
}
