namespace Shop.Contracts;

/// <summary>An event in the stream of a product.</summary>
[GenerateSerializer, Alias("review")]
public sealed record Review(string Customer, int Stars)
{
    /// <summary>The name of the stream provider, and the namespace of the streams.</summary>
    public const string Streams = "reviews";
}

/// <summary>Has the reviews of the product that is its key.</summary>
public interface IReviewsGrain : IGrainWithStringKey
{
    Task<List<Review>> ListAsync();
}
