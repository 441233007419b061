using Growth.Bench.Jobs;

namespace Growth.Bench;

/// <summary>The way in which a program reaches the features.</summary>
internal enum Way
{
    Library,
    Tls,
    Silo,
    Client,
    Beside,
    Web,
    Tool,
}

/// <summary>By how much the work itself grows at ten times the size.</summary>
internal enum Need
{
    Flat = 1,
    Linear = 10,
}

/// <summary>Something that users do, at a size.</summary>
/// <param name="Name">What it does. N stands for the size.</param>
/// <param name="Size">The usual size.</param>
/// <param name="Need">How the cost may grow.</param>
/// <param name="Ways">Where it can run.</param>
/// <param name="RunAsync">Prepares the job, measures it, and removes what it has made.</param>
internal sealed record Job(string Name, int Size, Need Need, Way[] Ways, Func<Site, int, Task<Cost>> RunAsync)
{
    /// <summary>The largest size of which ten times still fit the library's limits. A scale stops there.</summary>
    public int MaxSize { get; init; } = int.MaxValue;

    public static Way[] OfNodes { get; } = [Way.Library, Way.Tls, Way.Silo, Way.Client, Way.Beside];

    public static IEnumerable<Job> All => [.. MessageJobs.All, .. StoreJobs.All, .. LockJobs.All, .. GrainJobs.All, .. WebJobs.All, .. ToolJobs.All];

    /// <summary>Calls a function for each number below a count, one call after the other.</summary>
    public static async Task RepeatAsync(int count, Func<int, Task> call)
    {
        for (var i = 0; i < count; i++)
        {
            await call(i);
        }
    }

    /// <summary>Calls a function for each number below a count, 64 at a time.</summary>
    public static async Task<T[]> ManyAsync<T>(int count, Func<int, Task<T>> call)
    {
        var results = new T[count];
        await Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (i, _) => results[i] = await call(i));
        return results;
    }

    /// <inheritdoc cref="ManyAsync{T}"/>
    public static Task ManyAsync(int count, Func<int, Task> call) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (i, _) => await call(i));

    public static async Task UntilAsync(Func<bool> condition)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (!condition())
        {
            await Task.Delay(5, patience.Token);
        }
    }
}
