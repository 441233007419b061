namespace Gossip.Bench.Machine;

internal static class StandardInput
{
    /// <summary>Reads a line on a thread of its own. On two cores, a blocked thread of the pool would be half of the pool.</summary>
    public static Task<string?> ReadLineAsync() =>
        Task.Factory.StartNew(Console.In.ReadLine, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
