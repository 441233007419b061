using System.Collections;
using System.Net;
using System.Reflection;
using Orleans.Storage;
using Orleans.Streams;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>The state that Orleans keeps for a stream: one producer and some subscribers, with GUIDs as keys. Its type is internal to Orleans.</summary>
internal sealed class StreamState
{
    private const string Name = "PubSubRendezvousGrain";
    private static readonly Type Type = typeof(PubSubSubscriptionState).Assembly.GetType("Orleans.Streams.PubSubGrainState", throwOnError: true)!;
    private static readonly Type Publisher = Type.Assembly.GetType("Orleans.Streams.PubSubPublisherState", throwOnError: true)!;
    private static readonly PropertyInfo Producers = Type.GetProperty("Producers")!;
    private static readonly PropertyInfo Consumers = Type.GetProperty("Consumers")!;
    private static readonly ICalls Calls = (ICalls)Activator.CreateInstance(typeof(CallsOf<>).MakeGenericType(Type))!;

    private readonly object _state = Activator.CreateInstance(Type)!;

    /// <param name="key">The key of the stream, which <see cref="NewsGrain"/> uses too.</param>
    /// <param name="subscribers">The number of subscribers.</param>
    /// <param name="random">The source of their keys and ids.</param>
    /// <param name="hasProducer">Whether an agent of a silo that does not exist is the producer.</param>
    public StreamState(Guid key, int subscribers, Random random, bool hasProducer = true)
    {
        var stream = new QualifiedStreamId(NewsGrain.Provider, StreamId.Create("news", key));
        Grain = GrainId.Create("pubsubrendezvous", $"{stream}");
        if (hasProducer)
        {
            var silo = SiloAddress.New(IPAddress.Parse("10.244.17.132"), 11111, 157_394_861);
            var agent = GrainId.Create("sys.svc.stream.agent", $"{silo.ToParsableString()}+{NewsGrain.Provider}_3_{NewsGrain.Provider}-5-0xA0000000");
            Producers.PropertyType.GetMethod("Add")!.Invoke(Producers.GetValue(_state), [Activator.CreateInstance(Publisher, stream, agent)]);
        }

        for (var i = 0; i < subscribers; i++)
        {
            // A subscriber on another silo sends its own copies of the names.
            var copy = new QualifiedStreamId(new string(NewsGrain.Provider.AsSpan()), StreamId.Create("news", key));
            Subscriptions.Add(new PubSubSubscriptionState(GuidId.GetGuidId(NextGuid(random)), copy, GrainId.Create("news", $"{NextGuid(random):N}")));
        }
    }

    private StreamState(GrainId grain, object state) => (Grain, _state) = (grain, state);

    private interface ICalls
    {
        ReadOnlyMemory<byte> Write(StateFormat format, GrainId grain, object state);

        BinaryData Serialize(IGrainStorageSerializer serializer, object state);

        object Read(StateFormat format, GrainId grain, ReadOnlyMemory<byte> value);

        Task WriteAsync(GossipGrainStorage storage, GrainId grain, object state);

        Task<object> ReadAsync(GossipGrainStorage storage, GrainId grain);
    }

    public GrainId Grain { get; }

    public HashSet<PubSubSubscriptionState> Subscriptions => (HashSet<PubSubSubscriptionState>)Consumers.GetValue(_state)!;

    public static Guid NextGuid(Random random)
    {
        Span<byte> bytes = stackalloc byte[16];
        random.NextBytes(bytes);
        return new Guid(bytes);
    }

    public static StreamState Read(StateFormat format, GrainId grain, ReadOnlyMemory<byte> value) => new(grain, Calls.Read(format, grain, value));

    public static async Task<StreamState> ReadAsync(GossipGrainStorage storage, GrainId grain) => new(grain, await Calls.ReadAsync(storage, grain));

    public ReadOnlyMemory<byte> Write(StateFormat format) => Calls.Write(format, Grain, _state);

    /// <summary>Gets the form without packing, which a small store of 0.13 has.</summary>
    public ReadOnlyMemory<byte> Serialize(IGrainStorageSerializer serializer) => Calls.Serialize(serializer, _state);

    public Task WriteAsync(GossipGrainStorage storage) => Calls.WriteAsync(storage, Grain, _state);

    public string KeyIn(GossipGrainStorage storage) => storage.KeyOf(Name, Grain);

    /// <summary>Lists all producers and subscriptions with their ids.</summary>
    public override string ToString() => string.Join('\n', ((IEnumerable)Producers.GetValue(_state)!).Cast<object>().Concat(Subscriptions));

    private sealed class CallsOf<T> : ICalls
    {
        public ReadOnlyMemory<byte> Write(StateFormat format, GrainId grain, object state) => format.Write(grain, (T)state);

        public BinaryData Serialize(IGrainStorageSerializer serializer, object state) => serializer.Serialize((T)state);

        public object Read(StateFormat format, GrainId grain, ReadOnlyMemory<byte> value) => format.Read<T>(grain, value)!;

        public Task WriteAsync(GossipGrainStorage storage, GrainId grain, object state) => storage.WriteStateAsync(Name, grain, new GrainState<T>((T)state));

        public async Task<object> ReadAsync(GossipGrainStorage storage, GrainId grain)
        {
            var state = new GrainState<T>();
            await storage.ReadStateAsync(Name, grain, state);
            return state.State!;
        }
    }
}
