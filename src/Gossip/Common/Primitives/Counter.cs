namespace Gossip.Primitives;

/// <summary>A thread-safe counter.</summary>
internal struct Counter
{
    private long _value;

    public readonly long Value => Volatile.Read(in _value);

    public void Add(long amount = 1) => Interlocked.Add(ref _value, amount);
}
