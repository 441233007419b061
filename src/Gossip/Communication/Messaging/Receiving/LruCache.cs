namespace Gossip.Messaging;

/// <summary>Creates a value for each key on demand. At capacity, the least recently used value is evicted. Not thread-safe.</summary>
internal sealed class LruCache<TKey, TValue>(int capacity, Func<TValue> create)
    where TKey : struct, IEquatable<TKey>
{
    private readonly Dictionary<TKey, LinkedListNode<(TKey Key, TValue Value)>> _nodes = [];
    private readonly LinkedList<(TKey Key, TValue Value)> _latestFirst = new();

    public TValue GetOrCreate(TKey key)
    {
        if (_latestFirst.First is { } latest && latest.ValueRef.Key.Equals(key))
        {
            return latest.ValueRef.Value; // consecutive messages usually have the same sender
        }

        if (_nodes.TryGetValue(key, out var node))
        {
            _latestFirst.Remove(node);
        }
        else
        {
            if (_nodes.Count == capacity)
            {
                _nodes.Remove(_latestFirst.Last!.Value.Key);
                _latestFirst.RemoveLast();
            }

            _nodes.Add(key, node = new((key, create())));
        }

        _latestFirst.AddFirst(node);
        return node.ValueRef.Value;
    }
}
