namespace Orleans.Bench.Calls;

/// <summary>Stands for a database with a pool of connections, on which each call takes a second.</summary>
internal static class SlowDatabase
{
    /// <summary>The number of connections, and so of calls a second.</summary>
    public const int Capacity = 256;

    private static readonly SemaphoreSlim Connections = new(Capacity);

    public static async ValueTask WriteAsync()
    {
        await Connections.WaitAsync();
        await Task.Delay(TimeSpan.FromSeconds(1));
        Connections.Release();
    }
}
