using System.Collections;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Clustering.Gossip;
using Orleans.Streams;

namespace Orleans.Streaming.Gossip;

/// <summary>All that this package uses of Orleans' internal types. The constructor finds each name, so a missing one fails the start. Thread-safe.</summary>
internal sealed class OrleansInternals
{
    private const string RendezvousName = "PubSubRendezvousGrain";
    private const string HostedPrefix = "hosted-";
    private const BindingFlags Members = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private readonly Assembly _assembly;
    private readonly Type _runtime;
    private readonly Type _consumer;
    private readonly Type _rendezvous;
    private readonly MethodInvoker _pubSub;
    private readonly MethodInvoker _getExtension;
    private readonly MethodInvoker _deliverBatch;
    private readonly MethodInvoker _expectedToken;
    private readonly MethodInvoker _errorInStream;
    private readonly MethodInvoker _getConsumers;
    private readonly MethodInvoker _consumers;
    private readonly MethodInvoker _producers;
    private readonly FieldInfo _producerStream;
    private readonly FieldInfo _producerGrain;
    private readonly GrainType _rendezvousClass;
    private readonly StateReader _states;

    /// <exception cref="OrleansConfigurationException">This version of Orleans lacks a name.</exception>
    public OrleansInternals()
        : this(typeof(IStreamPubSub).Assembly)
    {
    }

    internal OrleansInternals(Assembly assembly)
    {
        _assembly = assembly;
        _runtime = FindType("IStreamProviderRuntime");
        _pubSub = MethodInvoker.Create(FindMethod(_runtime, "PubSub", parameters: 1));

        _consumer = FindType("IStreamConsumerExtension");
        _getExtension = MethodInvoker.Create(typeof(IGrainExtensionBinder).GetMethod(nameof(IGrainExtensionBinder.GetExtension))!.MakeGenericMethod(_consumer));
        var deliverBatch = FindMethod(_consumer, "DeliverBatch", parameters: 5);
        _deliverBatch = MethodInvoker.Create(deliverBatch);
        _expectedToken = MethodInvoker.Create(FindMethod(deliverBatch.ReturnType, "get_Result", parameters: 0));
        _errorInStream = MethodInvoker.Create(FindMethod(_consumer, "ErrorInStream", parameters: 3));

        _rendezvous = FindType($"I{RendezvousName}");
        _getConsumers = MethodInvoker.Create(FindMethod(_rendezvous, "DiagGetConsumers", parameters: 2));
        var attribute = FindType(RendezvousName).GetCustomAttribute<GrainTypeAttribute>() ?? throw CreateError($"the grain type of {RendezvousName}");
        _rendezvousClass = attribute.GetGrainType(services: null!, FindType(RendezvousName));

        var state = FindType("PubSubGrainState");
        _consumers = MethodInvoker.Create(FindMethod(state, "get_Consumers", parameters: 0));
        _producers = MethodInvoker.Create(FindMethod(state, "get_Producers", parameters: 0));
        _states = (StateReader)Activator.CreateInstance(typeof(StateReader<>).MakeGenericType(state))!;
        var producer = FindType("PubSubPublisherState");
        _producerStream = producer.GetField("Stream", Members) ?? throw CreateError($"{producer.Name}.Stream");
        _producerGrain = producer.GetField("Producer", Members) ?? throw CreateError($"{producer.Name}.Producer");
    }

    /// <summary>Whether a consumer has passed a token, which Orleans refuses for a stream that is not rewindable.</summary>
    public static bool IsRefusedToken(Exception error) =>
        error.GetBaseException() is ArgumentException cause && cause.Message.Contains("non-rewindable", StringComparison.Ordinal);

    /// <summary>Gets the silo of an observer that a silo's own client has created, or null. Its key is <c>hosted-ADDRESS+ID</c>.</summary>
    public static SiloAddress? FindHost(GrainId observer)
    {
        var client = $"{observer.Key}".Split('+')[0];
        var isHosted = observer.IsClient() && client.StartsWith(HostedPrefix, StringComparison.Ordinal);
        return isHosted ? SiloAddress.FromParsableString(client[HostedPrefix.Length..]) : null;
    }

    public IStreamPubSub GetPubSub(IServiceProvider services, StreamPubSubType kind) =>
        (IStreamPubSub)_pubSub.Invoke(services.GetRequiredService(_runtime), kind)!;

    /// <summary>Gets a reference to Orleans' consumer in a grain or a client.</summary>
    public object GetConsumer(IGrainFactory grains, GrainId grain) => grains.GetGrain(grain).AsReference(_consumer);

    /// <summary>Gets that consumer itself.</summary>
    public object GetConsumer(IGrainContext context) => _getExtension.Invoke(context.GetComponent<IGrainExtensionBinder>())!;

    /// <summary>Gives batches to Orleans' consumer. That returns without an error if it has no observer for the subscription.</summary>
    public async Task DeliverAsync(object consumer, GuidId subscription, QualifiedStreamId stream, EventBatch[] batches)
    {
        IBatchContainer container = batches is [var only] ? only : new BatchContainerBatch([.. batches]);

        // A consumer that has chosen a start position handles nothing until a call names it, and answers with it.
        object? expected = null;
        do
        {
            var call = (Task)_deliverBatch.Invoke(consumer, [subscription, stream, container, expected, CancellationToken.None])!;
            await call.ConfigureAwait(continueOnCapturedContext: true); // the next call must also run in the grain's turn
            expected = _expectedToken.Invoke(call);
        }
        while (expected is not null);
    }

    /// <summary>Calls a subscriber's <c>OnErrorAsync</c>.</summary>
    public Task ReportErrorAsync(object consumer, GuidId subscription, Exception error) =>
        (Task)_errorInStream.Invoke(consumer, subscription, error, CancellationToken.None)!;

    /// <summary>Asks the grain that keeps a stream's explicit subscriptions. Orleans' public list lacks their filter data.</summary>
    public Task<PubSubSubscriptionState[]> AskForSubscriptionsAsync(IGrainFactory grains, QualifiedStreamId stream) =>
        (Task<PubSubSubscriptionState[]>)_getConsumers.Invoke(
            grains.GetGrain(RendezvousOf($"{stream}")).AsReference(_rendezvous), stream, CancellationToken.None)!;

    /// <summary>Reads the stored state of that grain.</summary>
    public Task<ReadOnlyMemory<byte>> ReadRowAsync(GossipGrainStorage storage, QualifiedStreamId stream, long neededVersion) =>
        storage.FindAsync(RendezvousName, RendezvousOf($"{stream}"), neededVersion, CancellationToken.None);

    /// <summary>Gets the subscriptions in the result of <see cref="ReadRowAsync"/>.</summary>
    public PubSubSubscriptionState[] DecodeRow(GossipGrainStorage storage, QualifiedStreamId stream, ReadOnlyMemory<byte> row) =>
        _states.Decode(storage, RendezvousOf($"{stream}"), row) is { } state ? [.. (IEnumerable<PubSubSubscriptionState>)_consumers.Invoke(state)!] : [];

    /// <summary>Lists the producers in the stored states of a provider's streams.</summary>
    public IAsyncEnumerable<(QualifiedStreamId Stream, GrainId Producer)> ListProducersAsync(
        GossipGrainStorage storage, string provider, CancellationToken cancellationToken) =>
        _states.ListAsync(storage, RendezvousOf($"{provider}/"), cancellationToken)
            .SelectMany(state => ((IEnumerable)_producers.Invoke(state)!).Cast<object>())
            .Select(producer => ((QualifiedStreamId)_producerStream.GetValue(producer)!, (GrainId)_producerGrain.GetValue(producer)!));

    private GrainId RendezvousOf(string key) => GrainId.Create(_rendezvousClass, key);

    private Type FindType(string name) => _assembly.GetType($"Orleans.Streams.{name}") ?? throw CreateError(name);

    private MethodInfo FindMethod(Type type, string name, int parameters) =>
        Array.Find(type.GetMethods(Members), method => method.Name == name && method.GetParameters().Length == parameters)
        ?? throw CreateError($"{type.Name}.{name}");

    private OrleansConfigurationException CreateError(string name) => new(
        $"AddGossipStreams cannot deliver events, because {_assembly.GetName().Name} {_assembly.GetName().Version} lacks {name}. "
        + "Use Orleans 10.4.2, or a newer Orleans.Gossip.");

    private abstract class StateReader
    {
        public abstract object? Decode(GossipGrainStorage storage, GrainId grain, ReadOnlyMemory<byte> row);

        public abstract IAsyncEnumerable<object> ListAsync(GossipGrainStorage storage, GrainId start, CancellationToken cancellationToken);
    }

    private sealed class StateReader<T> : StateReader
        where T : class
    {
        public override object? Decode(GossipGrainStorage storage, GrainId grain, ReadOnlyMemory<byte> row) => storage.Decode<T>(grain, row);

        public override IAsyncEnumerable<object> ListAsync(GossipGrainStorage storage, GrainId start, CancellationToken cancellationToken) =>
            storage.ListAsync<T>(RendezvousName, start, cancellationToken);
    }
}
