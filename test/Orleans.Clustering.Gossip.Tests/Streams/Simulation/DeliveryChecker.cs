using Orleans.Streaming.Gossip;

namespace Orleans.Clustering.Gossip.Tests.Streams;

/// <summary>Knows which events each subscriber is owed, and throws when one is lost, or is first handled out of order.</summary>
internal sealed class DeliveryChecker
{
    private readonly Dictionary<(StreamId Stream, Subscriber Subscriber), SortedSet<int>> _owed = [];
    private readonly HashSet<(int Number, Subscriber Subscriber)> _handled = [];

    public int Owed => _owed.Values.Sum(static numbers => numbers.Count);

    public int Handled { get; private set; }

    public void OnAcknowledged(StreamId stream, int number, IEnumerable<Subscriber> subscribers)
    {
        foreach (var subscriber in subscribers)
        {
            _owed.TryAdd((stream, subscriber), []);
            _owed[(stream, subscriber)].Add(number);
        }
    }

    public void OnHandled(StreamId stream, Subscriber subscriber, int number)
    {
        _handled.Add((number, subscriber));
        if (_owed.TryGetValue((stream, subscriber), out var numbers) && numbers.Contains(number))
        {
            Demand(numbers.Min == number, $"order: {subscriber} gets {number} of {stream} before {numbers.Min}");
            numbers.Remove(number);
            Handled++;
        }
    }

    public bool HasHandled(Subscriber subscriber, int number) => _handled.Contains((number, subscriber));

    public void OnLeft(StreamId stream, Subscriber subscriber) => _owed.Remove((stream, subscriber));

    /// <summary>An operator has removed events, for one subscriber or for all.</summary>
    public void OnDiscarded(StreamId stream, IEnumerable<int> removed, Subscriber? subscriber = null)
    {
        foreach (var (key, numbers) in _owed.Where(each => each.Key.Stream == stream))
        {
            if (subscriber is null || subscriber == key.Subscriber)
            {
                numbers.ExceptWith(removed);
            }
        }
    }

    /// <summary>Demands that the store still has each owed event.</summary>
    public void CheckStored(Func<int, Subscriber, bool> isStored)
    {
        foreach (var ((stream, subscriber), numbers) in _owed)
        {
            var lost = numbers.FirstOrDefault(number => !isStored(number, subscriber), -1);
            Demand(lost < 0, $"loss: {lost} of {stream} has left the store before {subscriber} has handled it");
        }
    }

    public static void Demand(bool condition, FormattableString violation)
    {
        if (!condition)
        {
            throw new DeliveryViolationException($"{violation}");
        }
    }
}

internal sealed class DeliveryViolationException(string message) : Exception(message);
