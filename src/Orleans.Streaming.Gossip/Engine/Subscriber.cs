namespace Orleans.Streaming.Gossip;

/// <summary>A subscriber of a stream.</summary>
/// <param name="Subscription">The id of an explicit subscription, or empty for an implicit one.</param>
/// <param name="Grain">The grain or client. An implicit subscriber has only its class, because its key is known only while a silo has that class.</param>
/// <param name="FilterData">What an explicit subscription gives the provider's filter.</param>
internal readonly record struct Subscriber(Guid Subscription, GrainId Grain, string? FilterData = null)
{
    public bool IsImplicit => Subscription == Guid.Empty;

    /// <summary>The name in a stored <see cref="WaitingSubscriber"/>.</summary>
    public string Id => IsImplicit ? $"{Grain.Type}" : $"{Subscription:N}";

    public static Subscriber OfClass(GrainType grainClass) => new(Guid.Empty, new GrainId(grainClass, default));

    public override string ToString() => IsImplicit ? $"{Grain.Type}" : $"{Grain}";
}
