using Gossip.Primitives;

namespace Orleans.Clustering.Gossip.Tests.Streams;

/// <summary>The clock and the random numbers of one simulated run.</summary>
internal sealed class VirtualTime(int seed)
{
    private readonly PriorityQueue<Action, (Instant Due, long Number)> _planned = new();
    private long _count;

    public Random Random { get; } = new(seed);

    public Instant Now { get; private set; } = Instant.Zero;

    public double Seconds => (Now - Instant.Zero).TotalSeconds;

    public bool Chance(double probability) => Random.NextDouble() < probability;

    public T Pick<T>(IReadOnlyList<T> items) => items[Random.Next(items.Count)];

    /// <summary>Runs an action after a random part of some seconds.</summary>
    public void Within(double seconds, Action action) => After(Random.NextDouble() * seconds, action);

    public void After(double seconds, Action action) => At(Now + TimeSpan.FromSeconds(seconds), action);

    public void At(Instant due, Action action) => _planned.Enqueue(action, (due, _count++));

    public void Pass(double seconds)
    {
        var end = Now + TimeSpan.FromSeconds(seconds);
        while (_planned.TryPeek(out var action, out var next) && next.Due <= end)
        {
            _planned.Dequeue();
            Now = Instant.Max(Now, next.Due);
            action();
        }

        Now = end;
    }
}
