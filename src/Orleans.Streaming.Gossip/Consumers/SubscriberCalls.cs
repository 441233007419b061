using Gossip;
using Gossip.Primitives;
using Gossip.Silos;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Providers.Streams.Common;
using Orleans.Serialization;
using Orleans.Streams;
using Orleans.Streams.Filtering;

namespace Orleans.Streaming.Gossip;

/// <summary>Makes one attempt of a delivery, and tells the application about one that keeps failing. Thread-safe.</summary>
internal sealed class SubscriberCalls(string provider, SubscriberDirectory directory, StreamLog log, IServiceProvider services)
{
    private readonly SubscriberAddresses _addresses = new(directory, services);
    private readonly OrleansInternals _orleans = services.GetRequiredService<OrleansInternals>();
    private readonly StreamTracing _tracing = services.GetRequiredService<StreamTracing>();
    private readonly IGrainFactory _grains = services.GetRequiredService<IGrainFactory>();
    private readonly Serializer _serializer = services.GetRequiredService<Serializer>();
    private readonly GossipNode _node = services.GetRequiredService<GossipNode>();
    private readonly IClusterMembershipService _membership = services.GetRequiredService<IClusterMembershipService>();
    private readonly IStreamFilter? _filter = services.GetKeyedService<IStreamFilter>(provider);
    private readonly IStreamFailureHandler? _failureHandler = services.GetKeyedService<IStreamFailureHandler>(provider);
    private readonly TimeSpan _overdueAfter = services.GetOptionsByName<StreamPullingAgentOptions>(provider).MaxEventDeliveryTime;
    private readonly TimeSpan _clientDropTimeout = services.GetOptionsByName<SiloMessagingOptions>("").ClientDropTimeout;
    private volatile Tuple<ClusterView, bool>? _hasOldSilo;

    /// <summary>Completes when the subscriber has returned from the batches, or the filter has passed none of them.</summary>
    public async Task DeliverAsync(Delivery delivery)
    {
        var subscriber = delivery.Queue.Subscriber;
        var batches = delivery.Batches.Select(ToEventBatch).Where(batch => PassesFilter(batch, subscriber)).ToArray();
        if (batches.Length == 0)
        {
            return;
        }

        var stream = new QualifiedStreamId(provider, delivery.Stream.Id);
        var (grain, subscription, consumer, _) = _addresses.Find(stream, subscriber);
        batches[0].ImportRequestContext();
        if (MayLackOurConsumer(grain) && delivery.Error is not TimeoutException)
        {
            var span = _tracing.StartProcess(stream, batches);
            await _tracing.FollowAsync(span, _orleans.DeliverAsync(_orleans.GetConsumer(_grains, grain), subscription, stream, batches)).ConfigureAwait(false);
            return;
        }

        // A class subscribes to a whole namespace, so ignoring some of its streams is a choice.
        var isSeen = await consumer.DeliverAsync(subscription, stream, batches).ConfigureAwait(false);
        if (!isSeen && !subscriber.IsImplicit)
        {
            throw new InvalidOperationException(
                $"The subscriber has not resumed its subscription {subscription.Guid}. In OnActivateAsync, call ResumeAsync or UnsubscribeAsync "
                + "on each of GetAllSubscriptionHandles().");
        }
    }

    /// <summary>Follows a failed attempt. If that ends the subscription, the next lookup shows it.</summary>
    public async Task OnFailedAsync(Delivery delivery, Exception error)
    {
        var failingFor = TimeProvider.System.GetInstant() - delivery.FirstAttemptAt;
        var subscriber = delivery.Queue.Subscriber;
        var stream = new QualifiedStreamId(provider, delivery.Stream.Id);
        if (error is ClientNotAvailableException && subscriber.Grain.IsClient())
        {
            // No gateway knows a live client either, until it has connected again after their restart.
            if (failingFor >= _clientDropTimeout || await HasEndedWithItsSiloAsync(subscriber.Grain).ConfigureAwait(false))
            {
                await directory.PubSub.UnregisterConsumer(GuidId.GetGuidId(subscriber.Subscription), stream).ConfigureAwait(false);
                log.OnClientDropped(delivery);
            }
        }
        else if (failingFor >= _overdueAfter && !delivery.IsReported)
        {
            await ReportAsync(delivery, stream, error).ConfigureAwait(false);
            delivery.IsReported = true;
        }
    }

    /// <summary>A silo's own client cannot return. A silo that the table lacks has ended too, because it was there before it could subscribe.</summary>
    private async Task<bool> HasEndedWithItsSiloAsync(GrainId client)
    {
        if (OrleansInternals.FindHost(client) is not { } silo)
        {
            return false;
        }

        if (_membership.CurrentSnapshot.GetSiloStatus(silo) == SiloStatus.None)
        {
            await _membership.Refresh().ConfigureAwait(false);
        }

        return _membership.CurrentSnapshot.GetSiloStatus(silo) is SiloStatus.Dead or SiloStatus.None;
    }

    private EventBatch ToEventBatch(UndeliveredBatch undelivered) =>
        new(undelivered.Batch.Stored, new EventSequenceTokenV2(undelivered.Batch.Entry.Place, undelivered.Batch.Index), undelivered.Skipped, _serializer);

    /// <summary>A node of 0.14 lacks it, and we do not know the release of a client. Clients have an observer for each subscription anyway.</summary>
    private bool MayLackOurConsumer(GrainId grain)
    {
        var view = _node.View;
        var known = _hasOldSilo;
        if (known?.Item1 != view)
        {
            _hasOldSilo = known = Tuple.Create(view, StreamReaderMetadata.HasOldSilo(view));
        }

        return known.Item2 || grain.IsClient();
    }

    /// <summary>As in Orleans, a batch passes if one of its events does, or if the filter fails.</summary>
    private bool PassesFilter(EventBatch batch, Subscriber subscriber)
    {
        try
        {
            return _filter is null || batch.GetEvents<object>().Any(each => _filter.ShouldDeliver(batch.StreamId, each.Item1, subscriber.FilterData));
        }
        catch (Exception e)
        {
            log.OnFilterFailed(batch.StreamId, e);
            return true;
        }
    }

    private async Task ReportAsync(Delivery delivery, QualifiedStreamId stream, Exception error)
    {
        var subscriber = delivery.Queue.Subscriber;
        var first = ToEventBatch(delivery.Batches[0]);
        var (grain, subscription) = directory.Locate(stream, subscriber);
        var consumer = _orleans.GetConsumer(_grains, grain);
        first.ImportRequestContext();
        await TellAsync(new StreamEventDeliveryFailureException(
            $"An event of the stream '{stream}' could not be delivered so far, and waits. {StreamLog.Describe(error)}")).ConfigureAwait(false);
        if (_failureHandler is null)
        {
            return;
        }

        await HandleAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_failureHandler.ShouldFaultSubsriptionOnError && !subscriber.IsImplicit)
        {
            await TellAsync(new FaultedSubscriptionException($"The subscription {subscription} to the stream '{stream}' is faulted.")).ConfigureAwait(false);
            await directory.PubSub.FaultSubscription(stream, subscription).ConfigureAwait(false);
        }

        async Task HandleAsync() => await _failureHandler.OnDeliveryFailure(subscription, provider, stream, first.SequenceToken).ConfigureAwait(false);

        async Task TellAsync(Exception notification) =>
            await _orleans.ReportErrorAsync(consumer, subscription, notification).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
