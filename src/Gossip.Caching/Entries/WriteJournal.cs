namespace Gossip.Caching;

/// <summary>The hashes of the keys that were last written on this node. A node that was cut off gets them, and drops those keys. Not thread-safe.</summary>
internal sealed class WriteJournal
{
    /// <summary>128 KiB. A node that missed more writes drops all its entries.</summary>
    public const int Capacity = 16 << 10;

    private readonly ulong[] _hashes = new ulong[Capacity];

    /// <summary>The number of writes so far.</summary>
    public long Position { get; private set; }

    public long Add(string key)
    {
        _hashes[Position % Capacity] = KeySpace.Hash(key);
        return ++Position;
    }

    /// <summary>Returns null if some of these writes are no longer known.</summary>
    public ulong[]? Since(long position) => Position - position > Capacity
        ? null
        : [.. Enumerable.Range(0, (int)(Position - position)).Select(i => _hashes[(position + i) % Capacity]).Distinct()];
}
