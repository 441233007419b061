using System.Diagnostics;
using System.Runtime.CompilerServices;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests;

/// <summary>Caps the thread pool of this process and blocks all its threads, until it is disposed. Only for a test that has its process to itself.</summary>
internal sealed class StarvedPool : IDisposable
{
    private const int Threads = 4;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PollPeriod = TimeSpan.FromMilliseconds(10);

    private readonly ManualResetEventSlim _mayEnd = new();
    private readonly int _maxThreads;

    /// <summary>Returns when the pool runs nothing any more. Must not be called on one of its threads.</summary>
    public StarvedPool()
    {
        ThreadPool.GetMaxThreads(out _maxThreads, out _);
        if (!ThreadPool.SetMinThreads(Threads, 1) || !ThreadPool.SetMaxThreads(Threads, 1))
        {
            throw new PlatformNotSupportedException("The thread pool cannot be capped.");
        }

        // Some threads may be blocked already, so their number proves nothing. An item that does not begin does.
        for (var hasBegun = true; hasBegun;)
        {
            var begun = new ManualResetEventSlim();
            ThreadPool.UnsafeQueueUserWorkItem(
                _ =>
                {
                    begun.Set();
                    _mayEnd.Wait();
                },
                null);
            hasBegun = begun.Wait(TimeSpan.FromSeconds(0.5));
        }
    }

    /// <summary>Runs code on a thread that is not the pool's.</summary>
    public static Task OnOwnThreadAsync(Action action) =>
        Task.Factory.StartNew(action, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Runs an internal method of a test class in a process of its own, whose pool it may starve.</summary>
    public static async Task InOwnProcessAsync(Type tests, string method)
    {
        var (exitCode, output) = await ChildTest.RunAsync(tests, method, ("GOSSIP_TEST_STARVED", "1"));
        Assert.True(exitCode == 0, output);
    }

    /// <summary>Runs code while the pool runs nothing.</summary>
    public static Task DuringAsync(Action action) => OnOwnThreadAsync(() =>
    {
        using var starved = new StarvedPool();
        action();
    });

    /// <summary>Blocks until a condition holds. <see cref="Awaiting"/> would need the pool.</summary>
    public static void WaitUntil(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string text = "")
    {
        var waiting = Stopwatch.StartNew();
        while (!condition())
        {
            if (waiting.Elapsed > Patience)
            {
                Assert.Fail($"Timed out waiting for: {text}\nThe last lines of the nodes' logs:\n{TestLog.Read()}");
            }

            Thread.Sleep(PollPeriod);
        }
    }

    public void Dispose()
    {
        ThreadPool.SetMaxThreads(_maxThreads, 1);
        _mayEnd.Set();
    }
}
