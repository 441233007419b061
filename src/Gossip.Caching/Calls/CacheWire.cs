using System.Collections.Immutable;
using Gossip.Wire;

namespace Gossip.Caching;

internal enum Operation
{
    None,
    Read,

    /// <summary>Renews a sliding expiration.</summary>
    Touch,
    Write,

    /// <summary>Asks for the owner's position and stamp, before a value is computed. With an item, it also asks for its <see cref="KeyHistory"/>.</summary>
    Watermark,

    /// <summary>Stores a computed value, unless its key or a tag was written after the position.</summary>
    Fill,

    /// <summary>Drops local copies.</summary>
    Invalidate,

    /// <summary>Asks for the entries of a partition that came after the position.</summary>
    Copy,
}

internal enum Outcome
{
    /// <summary>The node has another table, or no lease.</summary>
    Refused,
    Done,

    /// <summary>A write came before the computed value.</summary>
    Outdated,

    /// <summary>The value is too large for a quick reply, so the read must be repeated as an ordinary request.</summary>
    Large,
}

[WireMessage]
internal readonly partial record struct CacheRequest(
    [Field(1)] Operation Operation,
    [Field(2, IsFixed = true)] ulong TableId,
    [Field(3)] ImmutableArray<CacheItem> Items,
    [Field(4)] long Position = 0,
    [Field(5, Max = PartitionTable.Size - 1)] int Partition = 0,
    [Field(6)] bool Replaces = false);

/// <summary>A node's reply, or why there is none.</summary>
/// <param name="Outcome">How the request ended.</param>
/// <param name="Items">What was read or copied.</param>
/// <param name="Position">For a watermark: the owner's number of writes. For a copy: where the next page begins, or 0 after the last.</param>
/// <param name="Stamp">For a watermark: the owner's highest stamp. For writes: the highest stamp that prevented one of them, or 0.</param>
[WireMessage]
internal readonly partial record struct CacheReply(
    [Field(1)] Outcome Outcome, [Field(2)] ImmutableArray<CacheItem> Items, [Field(3)] long Position = 0, [Field(4, Max = CacheWire.Large)] long Stamp = 0)
{
    public static CacheReply Refused => new(Outcome.Refused, []);

    public static CacheReply Done => new(Outcome.Done, []);

    /// <summary>The stamps of the writes that must be repeated above <see cref="Stamp"/>.</summary>
    [Field(5)]
    public ImmutableArray<long> Outbid { get; init; } = [];

    [Field(6)]
    public KeyHistory History { get; init; }

    public Exception? Error { get; init; }
}

/// <summary>Turns the cache's messages into payloads. They are protobuf, and readers skip fields that they do not know.</summary>
internal static class CacheWire
{
    /// <summary>The type of a <see cref="NodeStatus"/>.</summary>
    public const int StatusType = 120;

    /// <summary>The type of requests that are answered on the thread that reads from the network.</summary>
    public const int QuickType = 125;

    /// <summary>The type of requests with large replies.</summary>
    public const int BulkType = 126;

    /// <summary>The limit for times and counters in messages, so that adding to them cannot overflow.</summary>
    public const long Large = long.MaxValue / 2;

    private const int HeaderBytes = 40;
    private const int StampBytes = 10;

    public static MessagePayload Encode(NodeStatus status) => MessagePayload.FromBytes(WireEncoding.Encode(status, NodeStatus.Write));

    public static MessagePayload Encode(in CacheRequest request) => Encode(request, request.Items, HeaderBytes, CacheRequest.Write);

    public static MessagePayload Encode(in CacheReply reply) => Encode(reply, reply.Items, HeaderBytes + (reply.Outbid.Length * StampBytes), CacheReply.Write);

    public static InvalidDataException Malformed() =>
        new($"This is not a cache message. Another library may also use the message types {StatusType}, {QuickType} and {BulkType}.");

    private static MessagePayload Encode<T>(T message, ImmutableArray<CacheItem> items, int size, WireBody<T> write)
    {
        foreach (ref readonly var item in items.AsSpan())
        {
            size += item.MaxEncodedBytes;
        }

        var bytes = GC.AllocateUninitializedArray<byte>(size);
        var writer = new WireWriter(bytes);
        write(ref writer, message);
        return MessagePayload.FromBytes(bytes.AsMemory(0, writer.Position));
    }
}
