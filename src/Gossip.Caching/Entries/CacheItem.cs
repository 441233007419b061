namespace Gossip.Caching;

/// <summary>A key with its value, as it is written, handed over and read. Its times are durations, so the nodes' clocks need not agree.</summary>
/// <param name="Key">The key, which begins with a letter of <see cref="KeySpace"/>.</param>
/// <param name="Value">The value. Null for a removal.</param>
internal readonly record struct CacheItem(string Key, ReadOnlyMemory<byte>? Value)
{
    /// <summary>The keys whose removal also removes this item.</summary>
    public string[] Tags { get; init; } = [];

    /// <summary>Orders the writes of one key, so that all its owners keep the same one.</summary>
    public long Stamp { get; init; }

    /// <summary>The time until the item expires at the latest.</summary>
    public TimeSpan Lifetime { get; init; } = TimeSpan.MaxValue;

    /// <summary>The time without a read after which the item expires.</summary>
    public TimeSpan Sliding { get; init; } = TimeSpan.MaxValue;

    /// <summary>The time since the last read.</summary>
    public TimeSpan Idle { get; init; }

    public static CacheItem Removal(string key) => new(key, null);
}

/// <summary>Keeps the keys and tags of the interfaces apart.</summary>
internal static class KeySpace
{
    public const char Distributed = 'd';
    public const char Output = 'o';
    public const char OutputTag = 'O';
    public const char Hybrid = 'h';
    public const char HybridTag = 'H';

    /// <summary>The keys of output caching contain a URL and headers. Kestrel allows 40 KiB of them.</summary>
    public const int MaxLength = 64 << 10;

    public static string Key(char space, string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return key.Length <= MaxLength
            ? string.Concat([space], key)
            : throw new ArgumentException($"A key or tag of the cache has {key.Length} characters, but at most {MaxLength} are allowed.", nameof(key));
    }

    /// <summary>FNV-1a, the same on all nodes. Keys that collide only cost each other a miss.</summary>
    public static ulong Hash(string text)
    {
        var hash = 0xCBF2_9CE4_8422_2325;
        foreach (var unit in text)
        {
            hash = (hash ^ unit) * 0x0000_0100_0000_01B3;
        }

        return hash;
    }
}
