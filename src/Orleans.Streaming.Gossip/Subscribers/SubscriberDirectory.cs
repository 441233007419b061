using Microsoft.Extensions.DependencyInjection;
using Orleans.Clustering.Gossip;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Providers;
using Orleans.Storage;
using Orleans.Streams;

namespace Orleans.Streaming.Gossip;

/// <summary>Finds the subscribers of a provider's streams. It writes nothing. Thread-safe.</summary>
internal sealed class SubscriberDirectory
{
    private readonly string _provider;
    private readonly IServiceProvider _services;
    private readonly OrleansInternals _orleans;
    private readonly IGrainFactory _grains;
    private readonly GrainBindingsResolver _bindings;
    private readonly SubscriptionRows? _rows;

    public SubscriberDirectory(string provider, IServiceProvider services)
    {
        _provider = provider;
        _services = services;
        _orleans = services.GetRequiredService<OrleansInternals>();
        _grains = services.GetRequiredService<IGrainFactory>();
        _bindings = services.GetRequiredService<GrainBindingsResolver>();
        var kind = services.GetOptionsByName<StreamPubSubOptions>(provider).PubSubType;
        PubSub = _orleans.GetPubSub(services, kind);
        if (kind != StreamPubSubType.ExplicitGrainBasedOnly)
        {
            Classes = new ImplicitSubscriberClasses(provider, services);
        }

        if (kind != StreamPubSubType.ImplicitOnly)
        {
            var storage = services.GetKeyedService<IGrainStorage>(provider)
                ?? services.GetKeyedService<IGrainStorage>(ProviderConstants.DEFAULT_PUBSUB_PROVIDER_NAME);
            OwnStorage = storage as GossipGrainStorage;
            _rows = OwnStorage is null ? null : new SubscriptionRows(OwnStorage, _orleans);
            IdleGrains = OwnStorage is null ? new RendezvousDeactivator(PubSub) : null;
        }
    }

    public IStreamPubSub PubSub { get; }

    /// <summary>Null if the provider has only explicit subscriptions.</summary>
    public ImplicitSubscriberClasses? Classes { get; }

    /// <summary>The storage of the explicit subscriptions, if that is the store. Reading it activates no grain for a stream.</summary>
    public GossipGrainStorage? OwnStorage { get; }

    /// <summary>Set if another storage has them. A read of that may be slow or cost money, so Orleans' grain answers from its memory.</summary>
    public RendezvousDeactivator? IdleGrains { get; }

    /// <summary>
    /// Lists the subscribers at a version of the store or later, and never as they were before an earlier call. With version 0, it lists the explicit ones of
    /// now. Throws if it cannot.
    /// </summary>
    public async Task<HashSet<Subscriber>> FindAsync(StreamId stream, long version)
    {
        var catchingUp = Classes?.CatchUpAsync(version) ?? Task.CompletedTask;
        var subscriptions = FindExplicitAsync(new QualifiedStreamId(_provider, stream), version);
        await Task.WhenAll(catchingUp, subscriptions).ConfigureAwait(false);
        HashSet<Subscriber> found = [.. Classes?.Match(stream.GetNamespace()).Select(Subscriber.OfClass) ?? []];
        foreach (var each in await subscriptions.ConfigureAwait(false))
        {
            if (!each.IsFaulted && each.Stream.StreamId == stream)
            {
                found.Add(new Subscriber(each.SubscriptionId.Guid, each.Consumer, each.FilterData));
            }
        }

        return found;
    }

    /// <summary>Gets what a call of a subscriber needs.</summary>
    /// <exception cref="InvalidOperationException">No silo has the class of an implicit subscriber.</exception>
    public (GrainId Grain, GuidId Subscription) Locate(QualifiedStreamId stream, Subscriber subscriber)
    {
        if (!subscriber.IsImplicit)
        {
            return (subscriber.Grain, GuidId.GetGuidId(subscriber.Subscription));
        }

        var bindings = _bindings.GetBindings(subscriber.Grain.Type);
        var binding = Classes!.FindBinding(bindings, stream.StreamId.GetNamespace()!) ?? throw new InvalidOperationException(
            $"No running silo has this class. Start one. If the class is gone for good, run `gossip streams discard --subscriber {subscriber}`.");
        var mapper = binding.GetValueOrDefault(WellKnownGrainTypeProperties.StreamIdMapperKey);
        var key = _services.GetRequiredKeyedService<IStreamIdMapper>(string.IsNullOrWhiteSpace(mapper) ? DefaultStreamIdMapper.Name : mapper)
            .GetGrainKeyId(bindings, stream);
        var grain = GrainId.Create(subscriber.Grain.Type, key);
        return (grain, PubSub.CreateSubscriptionId(stream, grain));
    }

    private async Task<PubSubSubscriptionState[]> FindExplicitAsync(QualifiedStreamId stream, long version)
    {
        if (_rows is not null)
        {
            return await _rows.ReadAsync(stream, version).ConfigureAwait(false);
        }

        if (IdleGrains is null)
        {
            return [];
        }

        var subscriptions = await _orleans.AskForSubscriptionsAsync(_grains, stream).ConfigureAwait(false);
        if (subscriptions.Length == 0)
        {
            IdleGrains.OnAsked(stream);
        }

        return subscriptions;
    }
}
