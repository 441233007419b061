using System.Globalization;
using Gossip.Coordination;
using Orleans.Configuration;
using Orleans.Streams;

namespace Orleans.Streaming.Gossip;

/// <summary>The queues that a provider has in the store. Their number is fixed, so no setting moves a stream or strands an event.</summary>
internal static class Partitions
{
    public const int Count = 8;

    /// <summary>Part of the stored format: another hash would let a stream's new events overtake its stored ones.</summary>
    public static int Of(StreamId stream) => (int)(StableHash.ComputeHash(stream.FullKey.Span) % Count);

    public static string KeyOf(string provider, int partition) =>
        string.Create(CultureInfo.InvariantCulture, $"{QueueRules.Prefix}{Uri.EscapeDataString(provider)}/{partition}/");

    /// <summary>Describes queues to Orleans. Their numeric ids count from zero.</summary>
    public static HashRingBasedStreamQueueMapper CreateMapper(string provider, int queues) =>
        new(new HashRingStreamQueueMapperOptions { TotalQueueCount = queues }, provider);
}
