namespace Gossip.Tests.Messaging;

/// <summary>
/// Counts the threads that run code of one test, such as the code after an <c>await</c>, which no node reports. A thread counts while it has the test's
/// execution context, however long it waits for a processor.
/// </summary>
internal sealed class TestThreads
{
    private static readonly AsyncLocal<TestThreads?> Current = new(static change =>
    {
        change.PreviousValue?.Add(-1);
        change.CurrentValue?.Add(+1);
    });

    private int _running;

    /// <summary>Whether another thread runs code of the test.</summary>
    public bool HasOtherWork => Volatile.Read(ref _running) > (Current.Value == this ? 1 : 0);

    /// <summary>Begins to count, for the caller and all work that it starts from now on.</summary>
    public static TestThreads OfThisTest() => Current.Value ??= new TestThreads();

    /// <summary>Waits a moment, and until the work that is queued in the thread pool has been taken.</summary>
    public static async Task PauseAsync(CancellationToken cancellationToken)
    {
        Current.Value = null; // a thread that only passes this wait on does no work
        await Task.Delay(1, cancellationToken);
        await Task.Yield(); // the end of a delay overtakes work that waits in the thread pool
    }

    private void Add(int threads) => Interlocked.Add(ref _running, threads);
}
