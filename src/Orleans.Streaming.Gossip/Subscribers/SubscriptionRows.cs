using System.Collections.Concurrent;
using Orleans.Clustering.Gossip;
using Orleans.Streams;

namespace Orleans.Streaming.Gossip;

/// <summary>Reads the explicit subscriptions of streams from the store. Thread-safe.</summary>
/// <remarks>Each call reads the row. Decoding it can cost more than the deliveries, so that is repeated only when its bytes have changed.</remarks>
internal sealed class SubscriptionRows(GossipGrainStorage storage, OrleansInternals orleans)
{
    /// <summary>The size of the remembered rows at which all are forgotten.</summary>
    private const int MaxBytes = 4 * 1024 * 1024;

    private readonly ConcurrentDictionary<StreamId, Row> _decoded = [];
    private long _bytes;

    public async Task<PubSubSubscriptionState[]> ReadAsync(QualifiedStreamId stream, long neededVersion)
    {
        var bytes = await orleans.ReadRowAsync(storage, stream, neededVersion).ConfigureAwait(false);
        if (bytes.IsEmpty)
        {
            return [];
        }

        if (_decoded.TryGetValue(stream.StreamId, out var known) && bytes.Span.SequenceEqual(known.Bytes))
        {
            return known.Subscriptions;
        }

        if (Interlocked.Add(ref _bytes, bytes.Length) > MaxBytes)
        {
            Interlocked.Exchange(ref _bytes, bytes.Length);
            _decoded.Clear();
        }

        var row = new Row(bytes.ToArray(), orleans.DecodeRow(storage, stream, bytes));
        _decoded[stream.StreamId] = row;
        return row.Subscriptions;
    }

    private sealed record Row(byte[] Bytes, PubSubSubscriptionState[] Subscriptions);
}
