using System.Text;
using Gossip.Codecs;
using Orleans.Serialization;

namespace Orleans.Streaming.Gossip;

/// <summary>The events of one call of a publisher. An entry of the store is an array of these, in Orleans' format.</summary>
/// <param name="Stream">The stream.</param>
/// <param name="Count">The number of events.</param>
/// <param name="Events">The list of the events. Only consumers and filters read it, so a silo that passes it on need not know their types.</param>
/// <param name="Context">The publisher's <see cref="RequestContext"/>, or null if that was empty.</param>
[GenerateSerializer, Immutable, Alias("gossip.streams.stored-batch")]
internal sealed record StoredBatch(
    [property: Id(0)] StreamId Stream, [property: Id(1)] int Count, [property: Id(2)] byte[] Events, [property: Id(3)] byte[]? Context)
{
    /// <summary>More than the encoding adds to a batch and its entry.</summary>
    private const int Overhead = 64;

    /// <summary>The depth in a pipeline; see <see cref="ConsumerPublishReserve"/>.</summary>
    [Id(4)]
    public int Depth { get; init; }

    /// <summary>The names of the events' types, for a silo that lacks one. Orleans' error does not name it. Null if 0.14 wrote the batch.</summary>
    [Id(5)]
    public string? Types { get; init; }

    /// <summary>The W3C context of the publisher's span, or null.</summary>
    [Id(6)]
    public string? TraceParent { get; init; }

    [Id(7)]
    public string? TraceState { get; init; }

    /// <summary>In a copy of an entry: the number of events before it in the original.</summary>
    [Id(8)]
    public int Index { get; init; }

    /// <summary>In a copy of an entry: the subscribers that have yet to confirm it. Null stands for all.</summary>
    [Id(9)]
    public WaitingSubscriber[]? Waiting { get; init; }

    /// <summary>An upper bound of the encoded size, as it was published.</summary>
    public int Size => Overhead + Stream.FullKey.Length + Events.Length + (Context?.Length ?? 0) + SizeOf(Types) + SizeOf(TraceParent) + SizeOf(TraceState);

    public static string NameTypes(List<object?> events) => events is [var only]
        ? NameType(only)
        : string.Join(", ", events.Select(NameType).Distinct(StringComparer.Ordinal));

    public List<object?> ReadEvents(Serializer serializer) => serializer.Deserialize<List<object?>>(Events)!;

    public static StoredBatch Create(Serializer serializer, StreamId stream, List<object?> events, Dictionary<string, object>? context)
    {
        var depth = ConsumerPublishReserve.TakeDepth(context);
        return new(stream, events.Count, serializer.SerializeToArray(events), context is { Count: > 0 } ? serializer.SerializeToArray(context) : null)
        {
            Depth = depth,
            Types = NameTypes(events),
        };
    }

    private static int SizeOf(string? text) => text is null ? 0 : Encoding.UTF8.GetByteCount(text);

    private static string NameType(object? item) => item is null ? "null" : TypeNames.InSource(item.GetType());
}

/// <summary>A subscriber in a copy of an entry.</summary>
/// <param name="Id">Its <see cref="Subscriber.Id"/>.</param>
/// <param name="Skipped">The number of the batch's first events that it does not get.</param>
[GenerateSerializer, Immutable, Alias("gossip.streams.waiting-subscriber")]
internal readonly record struct WaitingSubscriber([property: Id(0)] string Id, [property: Id(1)] int Skipped);
