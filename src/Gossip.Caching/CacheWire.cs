using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Gossip.Caching;

/// <summary>What a request asks for. It is the request's first number, and the round is the second.</summary>
internal enum Operation
{
    Status = 1,
    Read,
    Write,
    TakeOver,
}

/// <summary>The first number of a reply.</summary>
internal enum Outcome
{
    Done = 1,
    Missing,

    /// <summary>The node has a write with a later stamp.</summary>
    Later,

    OtherRound,

    /// <summary>The value is too large for a quick reply, so the read must be repeated as an ordinary request.</summary>
    Large,
}

/// <summary>
/// Writes the cache's requests and replies, which docs/caching.md describes. Numbers have 8 bytes. Texts are UTF-16, because UTF-8 would turn different
/// lone surrogates into one key.
/// </summary>
internal readonly struct WireWriter(int size)
{
    /// <summary>The message type of ordinary requests.</summary>
    public const int MessageType = 120;

    /// <summary>That of reads and writes, which are answered on the thread that reads from the network.</summary>
    public const int QuickType = 125;

    /// <summary>The operation and the round.</summary>
    public const int HeaderSize = 2 * sizeof(long);

    private const int NumbersOfAnItem = 7;

    private readonly ArrayBufferWriter<byte> _bytes = new(size + HeaderSize);

    public ReadOnlyMemory<byte> Written => _bytes.WrittenMemory;

    /// <summary>The size is exact, because an entry keeps the memory of its message.</summary>
    public static int SizeOf(in CacheItem item) => (NumbersOfAnItem * sizeof(long)) + (item.Key.Length * sizeof(char)) + (item.Value?.Length ?? 0)
        + item.Tags.Sum(static tag => sizeof(long) + (tag.Length * sizeof(char)));

    public static WireWriter Request(Operation operation, ulong round, int size) => new WireWriter(size).Number((long)operation).Number((long)round);

    public WireWriter Number(long value)
    {
        BinaryPrimitives.WriteInt64LittleEndian(_bytes.GetSpan(sizeof(long)), value);
        _bytes.Advance(sizeof(long));
        return this;
    }

    public WireWriter Text(string text) => Bytes(MemoryMarshal.AsBytes(text.AsSpan()));

    public WireWriter Bytes(ReadOnlySpan<byte> bytes) => Number(bytes.Length).Raw(bytes);

    public WireWriter Raw(ReadOnlySpan<byte> bytes)
    {
        if (!bytes.IsEmpty)
        {
            _bytes.Write(bytes);
        }

        return this;
    }

    public WireWriter Item(in CacheItem item)
    {
        Text(item.Key).Number(item.Stamp).Number(item.Lifetime.Ticks).Number(item.Sliding.Ticks).Number(item.Idle.Ticks).Number(item.Tags.Length);
        foreach (var tag in item.Tags)
        {
            Text(tag);
        }

        return item.Value is { } value ? Bytes(value.Span) : Number(-1);
    }
}

/// <summary>Reads what <see cref="WireWriter"/> wrote. Throws <see cref="InvalidDataException"/> for anything else.</summary>
internal struct WireReader(ReadOnlyMemory<byte> message)
{
    /// <summary>Leaves room to add times and to count stamps up.</summary>
    private const long Large = long.MaxValue / 2;

    private ReadOnlyMemory<byte> _rest = message;

    private readonly bool HasMore => !_rest.IsEmpty;

    public long Number() => BinaryPrimitives.ReadInt64LittleEndian(Take(sizeof(long)).Span);

    public long Number(long min, long max) => Number() is var number && number >= min && number <= max ? number : throw Malformed();

    public WireReader Skip(int numbers)
    {
        Take(numbers * sizeof(long));
        return this;
    }

    public long Stamp() => Number(0, Large);

    public string Text() => new(MemoryMarshal.Cast<byte, char>(Take(Number()).Span));

    public ReadOnlyMemory<byte>? Bytes() => Number() is not -1 and var length ? Take(length) : default(ReadOnlyMemory<byte>?);

    public CacheItem Item()
    {
        var (key, stamp, lifetime, sliding, idle) = (Text(), Stamp(), Number(0, long.MaxValue), Number(0, long.MaxValue), Number(-Large, Large));
        var tags = Number(0, _rest.Length / sizeof(long)) is > 0 and var count ? new string[count] : [];
        for (var i = 0; i < tags.Length; i++)
        {
            tags[i] = Text();
        }

        return new CacheItem(key, Bytes()) { Stamp = stamp, Lifetime = new(lifetime), Sliding = new(sliding), Idle = new(idle), Tags = tags };
    }

    /// <summary>Reads the items that fill the rest. An entry keeps the memory of its value, so values that share a message are copied.</summary>
    public List<CacheItem> Items()
    {
        List<CacheItem> items = [];
        while (HasMore)
        {
            var item = Item();
            items.Add(item.Value is { } value && (HasMore || items.Count > 0) ? item with { Value = value.ToArray() } : item);
        }

        return items;
    }

    public static InvalidDataException Malformed() =>
        new($"This is no message of the cache. Another library may also use the message types {WireWriter.MessageType} and {WireWriter.QuickType}.");

    private ReadOnlyMemory<byte> Take(long length)
    {
        var taken = (ulong)length <= (ulong)_rest.Length ? _rest[..(int)length] : throw Malformed();
        _rest = _rest[taken.Length..];
        return taken;
    }
}
