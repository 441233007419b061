using System.Collections.Concurrent;

namespace Gossip.SiloProgram.Twins;

/// <summary>The work behind the jobs of a silo, which is the same in both twins.</summary>
internal sealed class JobWorker
{
    /// <summary>As long as a query of a database, so that a burst has to queue.</summary>
    private static readonly TimeSpan WorkTime = TimeSpan.FromMilliseconds(50);

    private readonly ConcurrentDictionary<int, TaskCompletionSource> _releases = new();

    public static Task WorkAsync() => Task.Delay(WorkTime);

    public Task HangAsync(int round) => ReleaseOf(round).Task;

    public void Release(int round) => ReleaseOf(round).SetResult();

    private TaskCompletionSource ReleaseOf(int round) => _releases.GetOrAdd(round, static _ => new(TaskCreationOptions.RunContinuationsAsynchronously));
}
