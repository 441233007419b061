using Orleans.Streams;
using Orleans.Streams.Core;
using Orleans.Streams.Filtering;

namespace Orleans.Clustering.Gossip.Tests.Streams;

internal interface IImplicitReader : IGrainWithStringKey
{
    Task DeactivateAsync();
}

internal interface IExplicitReader : IGrainWithStringKey
{
    Task SubscribeAsync(string stream, string? filter = null);

    Task SubscribeToBatchesAsync(string stream);

    Task SubscribeAndPublishAsync(string stream, int number);

    Task ResumeAsync(string stream);

    Task UnsubscribeAsync();

    Task DeactivateAsync();
}

[ImplicitStreamSubscription(Namespace)]
internal sealed class ImplicitReader(StreamSite site) : Grain, IImplicitReader
{
    public const string Namespace = "implicit-reader";

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        var key = this.GetPrimaryKeyString();
        return this.GetStreamProvider(StreamSite.Provider).GetStream<int>(Namespace, key).SubscribeAsync((number, _) => site.HandleAsync(key, number));
    }

    public Task DeactivateAsync()
    {
        DeactivateOnIdle();
        return Task.CompletedTask;
    }
}

internal sealed class ExplicitReader(StreamSite site) : Grain, IExplicitReader
{
    public const string Namespace = "explicit-reader";

    private StreamSubscriptionHandle<int>? _subscription;

    private string Key => this.GetPrimaryKeyString();

    /// <summary>Takes up its subscriptions to the stream that has its own key.</summary>
    public override Task OnActivateAsync(CancellationToken cancellationToken) => ResumeAsync(Key);

    public async Task ResumeAsync(string stream)
    {
        foreach (var handle in await StreamOf(stream).GetAllSubscriptionHandles())
        {
            _subscription = await handle.ResumeAsync(new Observer(site, Key));
        }
    }

    public Task DeactivateAsync()
    {
        DeactivateOnIdle();
        return Task.CompletedTask;
    }

    public async Task SubscribeAsync(string stream, string? filter) =>
        _subscription = await StreamOf(stream).SubscribeAsync(new Observer(site, Key), null, filter);

    /// <summary>Records the size of each batch.</summary>
    public Task SubscribeToBatchesAsync(string stream) => StreamOf(stream).SubscribeAsync(items => site.HandleAsync(Key, items.Count));

    /// <summary>The delivery to the new subscriber waits for the end of this call.</summary>
    public async Task SubscribeAndPublishAsync(string stream, int number)
    {
        await SubscribeAsync(stream, filter: null);
        await StreamOf(stream).OnNextAsync(number);
        await site.HandleAsync("published", number);
    }

    public Task UnsubscribeAsync() => _subscription!.UnsubscribeAsync();

    private IAsyncStream<int> StreamOf(string key) => this.GetStreamProvider(StreamSite.Provider).GetStream<int>(Namespace, key);

    private sealed class Observer(StreamSite site, string key) : IAsyncObserver<int>
    {
        public Task OnNextAsync(int item, StreamSequenceToken? token = null) => site.HandleAsync(key, item);

        public Task OnErrorAsync(Exception ex)
        {
            site.Errors.Enqueue(ex);
            return Task.CompletedTask;
        }
    }
}

internal interface IProgrammedReader : IGrainWithStringKey;

/// <summary>Another subscribes it to a stream.</summary>
internal sealed class ProgrammedReader(StreamSite site) : Grain, IProgrammedReader, IStreamSubscriptionObserver
{
    public Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory) =>
        handleFactory.Create<int>().ResumeAsync((number, _) => site.HandleAsync(this.GetPrimaryKeyString(), number), site.ResumeToken);
}

internal sealed class EvenFilter : IStreamFilter
{
    public bool ShouldDeliver(StreamId streamId, object item, string? filterData) => filterData switch
    {
        "even" => (int)item % 2 == 0,
        "broken" => throw new InvalidOperationException("a broken filter"),
        _ => true,
    };
}
