using Orleans.Streams;
using Shop.Contracts;

namespace Shop.Silo;

/// <summary>Collects the stream of one product. An event can come twice, so a customer's review replaces the earlier one.</summary>
[ImplicitStreamSubscription(Review.Streams)]
internal sealed class ReviewsGrain([PersistentState("stars", CatalogGrain.Storage)] IPersistentState<Dictionary<string, int>> stars) : Grain, IReviewsGrain
{
    public override Task OnActivateAsync(CancellationToken cancellationToken) =>
        this.GetStreamProvider(Review.Streams).GetStream<Review>(Review.Streams, this.GetPrimaryKeyString()).SubscribeAsync(OnReviewAsync);

    public Task<List<Review>> ListAsync() => Task.FromResult(stars.State.Select(review => new Review(review.Key, review.Value)).ToList());

    private Task OnReviewAsync(Review review, StreamSequenceToken? token)
    {
        stars.State[review.Customer] = review.Stars;
        return stars.WriteStateAsync();
    }
}
