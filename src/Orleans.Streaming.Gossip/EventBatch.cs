using Microsoft.Extensions.DependencyInjection;
using Orleans.Providers.Streams.Common;
using Orleans.Serialization;
using Orleans.Streams;

namespace Orleans.Streaming.Gossip;

/// <summary>A batch on its way to a consumer. Its token is its entry's place and its index there, so a repetition has the same.</summary>
[GenerateSerializer, Immutable, Alias("gossip.streams.batch"), SerializationCallbacks(typeof(OnDeserializedCallbacks))]
internal sealed class EventBatch : IBatchContainer, IOnDeserialized
{
    [Id(0)]
    private readonly StoredBatch _stored;

    [Id(1)]
    private readonly EventSequenceTokenV2 _token;

    /// <summary>The number of first events that the subscriber does not get.</summary>
    [Id(2)]
    private readonly int _skipped;

    [NonSerialized]
    private Serializer _serializer;

    [NonSerialized]
    private bool _wasRead;

    public EventBatch(StoredBatch stored, EventSequenceTokenV2 token, int skipped, Serializer serializer)
    {
        _stored = stored;
        _token = token;
        _skipped = skipped;
        _serializer = serializer;
    }

    public StreamId StreamId => _stored.Stream;

    public StreamSequenceToken SequenceToken => _skipped == 0 ? _token : _token.CreateSequenceTokenForEvent(_token.EventIndex + _skipped);

    public StoredBatch Stored => _stored;

    /// <summary>Whether Orleans has taken the events for an observer.</summary>
    public bool WasRead => _wasRead;

    /// <summary>The subscribers on one silo share the object that they are sent, so each needs a copy for <see cref="WasRead"/>.</summary>
    public EventBatch Copy() => new(_stored, _token, _skipped, _serializer);

    /// <summary>Skips the events of other types. Each event keeps its token.</summary>
    public IEnumerable<Tuple<T, StreamSequenceToken>> GetEvents<T>()
    {
        _wasRead = true;
        foreach (var (index, each) in _stored.ReadEvents(_serializer).Index().Skip(_skipped))
        {
            if (each is T || (each is null && default(T) is null))
            {
                yield return Tuple.Create<T, StreamSequenceToken>((T)each!, _token.CreateSequenceTokenForEvent(_token.EventIndex + index));
            }
        }
    }

    public bool ImportRequestContext()
    {
        if (_stored.Context is not null)
        {
            RequestContextExtensions.Import(_serializer.Deserialize<Dictionary<string, object>>(_stored.Context));
        }

        ConsumerPublishReserve.EnterDelivery(_stored.Depth);
        return true;
    }

    public void OnDeserialized(DeserializationContext context) => _serializer = context.ServiceProvider.GetRequiredService<Serializer>();
}
