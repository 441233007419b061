namespace Orleans.Bench.Comparison;

/// <summary>Gives the machine to one cluster at a time, so that clusters which mostly wait can run side by side.</summary>
internal sealed class Processors(CancellationToken cancellationToken) : IDisposable
{
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Runs <paramref name="work"/> in its turn. The next turn begins when it ends, or after <paramref name="longestTurn"/>.</summary>
    public async Task<T> UseAsync<T>(TimeSpan longestTurn, Func<Task<T>> work)
    {
        Task<T> working;
        await _turn.WaitAsync(cancellationToken);
        try
        {
            working = work();
            await Task.WhenAny(working, Task.Delay(longestTurn, cancellationToken));
        }
        finally
        {
            _turn.Release();
        }

        return await working;
    }

    public void Dispose() => _turn.Dispose();
}
