namespace Gossip.Caching;

/// <summary>Keeps the keys and tags of the interfaces apart.</summary>
internal static class CacheKeyPrefixes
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
            : throw new ArgumentException($"A cache key or tag has {key.Length} characters, but at most {MaxLength} are allowed.", nameof(key));
    }

    public static bool IsTag(string key) => key[0] is OutputTag or HybridTag;

    public static int PartitionOf(string key) => (int)(Hash(key) % PartitionTable.Size);

    /// <summary>The last step of SplitMix64 (Steele, Lea and Flood), after which each bit depends on all others.</summary>
    public static ulong Mix(ulong number)
    {
        number = (number ^ (number >> 30)) * 0xBF58_476D_1CE4_E5B9;
        number = (number ^ (number >> 27)) * 0x94D0_49BB_1331_11EB;
        return number ^ (number >> 31);
    }

    /// <summary>FNV-1a, mixed. It must stay the same in all versions.</summary>
    public static ulong Hash(string text)
    {
        var hash = 0xCBF2_9CE4_8422_2325;
        foreach (var unit in text)
        {
            hash = (hash ^ unit) * 0x0000_0100_0000_01B3;
        }

        return Mix(hash);
    }
}
