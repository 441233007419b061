namespace Gossip.Primitives;

/// <summary>Makes a call to the lock store for a caller that blocks. The call needs no thread of the pool, which may consist only of such callers.</summary>
internal static class BlockingCall
{
    public static void Run(Func<Task> call) => Scheduler.OwnThreads.Start(async () => await call().ConfigureAwait(false)).GetAwaiter().GetResult();

    public static T Run<T>(Func<Task<T>> call)
    {
        Task<T>? result = null;
        Run(new Func<Task>(() => result = call()));
        return result!.Result;
    }
}
