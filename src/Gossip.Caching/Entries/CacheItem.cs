using System.Runtime.InteropServices;
using Gossip.Wire;

namespace Gossip.Caching;

/// <summary>A key with its value, as it is written, handed over and read. Its times are durations, so the nodes' clocks need not agree.</summary>
/// <param name="Key">The key, which begins with a letter of <see cref="CacheKeyPrefixes"/>.</param>
/// <param name="Value">The value. Null for a removal.</param>
[WireMessage]
internal readonly partial record struct CacheItem([Field(1)] string Key, [Field(2)] ReadOnlyMemory<byte>? Value)
{
    /// <summary>The most bytes that the field headers and numbers of an item take.</summary>
    private const int FieldBytes = 72;

    /// <summary>The most bytes that the header of a tag takes.</summary>
    private const int TagBytes = 4;

    /// <summary>The keys whose removal also removes this item.</summary>
    [Field(3)]
    public string[] Tags { get; init; } = [];

    /// <summary>Orders the writes of one key, so that all its owners keep the same one.</summary>
    [Field(4, Max = CacheWire.Large)]
    public long Stamp { get; init; }

    /// <summary>The time until the item expires at the latest.</summary>
    [Field(5)]
    public TimeSpan Lifetime { get; init; } = TimeSpan.MaxValue;

    /// <summary>The time without a read after which the item expires.</summary>
    [Field(6)]
    public TimeSpan Sliding { get; init; } = TimeSpan.MaxValue;

    /// <summary>The time since the last read.</summary>
    [Field(7, Max = CacheWire.Large)]
    public TimeSpan Idle { get; init; }

    /// <summary>For a write: the time since its call began. In a copy: that since <see cref="CacheEntry.WrittenAt"/>, or 0 for none.</summary>
    [Field(8, Max = CacheWire.Large)]
    public TimeSpan Age { get; init; }

    public int MaxEncodedBytes => FieldBytes + (Key.Length * sizeof(char)) + (Value?.Length ?? 0)
        + (Tags.Length == 0 ? 0 : Tags.Sum(static tag => TagBytes + (tag.Length * sizeof(char))));

    public static CacheItem Removal(string key) => new(key, null);

    /// <summary>Texts are UTF-16, because UTF-8 would turn different lone surrogates into one key.</summary>
    private static void WriteKey(ref WireWriter writer, int field, string value) => writer.Bytes(field, MemoryMarshal.AsBytes(value.AsSpan()));

    private static bool TryReadKey(ReadOnlySpan<byte> bytes, out string value)
    {
        value = new string(MemoryMarshal.Cast<byte, char>(bytes));
        return value.Length > 0;
    }

    private static void WriteValue(ref WireWriter writer, int field, ReadOnlyMemory<byte>? value) => writer.Bytes(field, value.GetValueOrDefault().Span);

    private static bool TryReadValue(ReadOnlySpan<byte> bytes, out ReadOnlyMemory<byte>? value)
    {
        value = bytes.ToArray();
        return bytes.Length <= GossipCacheOptions.MaxValueBytes;
    }

    private static void WriteTags(ref WireWriter writer, int field, string[] value)
    {
        var mark = writer.Begin(field);
        foreach (var tag in value)
        {
            WriteKey(ref writer, field: 1, tag);
        }

        writer.End(mark);
    }

    private static bool TryReadTags(ReadOnlySpan<byte> bytes, out string[] value)
    {
        List<string>? tags = null;
        var reader = new WireReader(bytes);
        while (reader.Next())
        {
            if (reader.Field == 1 && TryReadKey(reader.Bytes, out var tag))
            {
                tags ??= [];
                tags.Add(tag);
            }
        }

        value = tags?.ToArray() ?? [];
        return !reader.Malformed;
    }
}
