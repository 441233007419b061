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

    /// <summary>Whether another thread runs code of the test, or work waits in the thread pool. That work may belong to any test.</summary>
    public bool HasOtherWork => ThreadPool.PendingWorkItemCount > 0 || Volatile.Read(ref _running) > (Current.Value == this ? 1 : 0);

    /// <summary>Begins to count, for the caller and all work that it starts from now on.</summary>
    public static TestThreads OfThisTest() => Current.Value ??= new TestThreads();

    private void Add(int threads) => Interlocked.Add(ref _running, threads);
}
