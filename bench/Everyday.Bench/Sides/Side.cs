namespace Everyday.Bench.Sides;

/// <summary>Makes one call, and returns whether it succeeded. <paramref name="turn"/> rises with each call of a loop.</summary>
internal delegate ValueTask<bool> Call(int turn);

/// <summary>A message as applications define one.</summary>
internal sealed record Order(long Id, string Customer, string Item, int Count, decimal Price);

/// <summary>One process of one system. It lives until the process ends.</summary>
internal abstract class Side
{
    protected const string One = "orders.eu.created", Three = "prices.eu.changed", Four = "stocks.eu.changed", Grouped = "jobs.eu.queued", Typed = "records.eu.created";

    protected static readonly byte[] Body = new byte[128];
    protected static readonly Order Record = new(4711, "customer-0815", "green tea, 250 g", 3, 7.95m);
    protected static readonly string Value = new('v', 256);
    protected static readonly string[] Keys = [.. Enumerable.Range(0, 1000).Select(static key => $"key/{key}")];

    private long _counted;

    /// <summary>The messages that this process has handled, and the replies that it has got.</summary>
    public long Counted => Interlocked.Read(ref _counted);

    /// <summary>Connects. Receiver 1 handles everything, and the other receivers only the topics for several.</summary>
    public abstract Task StartAsync(AgentSettings settings);

    public abstract Call Prepare(Work work);

    protected static string PatternOf(string topic) => topic.Replace(".eu.", ".*.", StringComparison.Ordinal);

    protected static string Key(int turn) => Keys[turn % Keys.Length];

    /// <summary>Counts a message or a reply, and returns true.</summary>
    protected bool Count() => Interlocked.Increment(ref _counted) > 0;
}
