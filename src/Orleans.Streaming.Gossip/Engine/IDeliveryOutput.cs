namespace Orleans.Streaming.Gossip;

/// <summary>What a <see cref="DeliveryEngine"/> asks of its host. No method may call the engine before it returns.</summary>
internal interface IDeliveryOutput
{
    /// <summary>Starts an attempt. The host answers with one call of the engine: a result, or a failure.</summary>
    void Start(RetriedCall call);

    /// <summary>Removes an entry that all its subscribers have confirmed.</summary>
    void Remove(string key);

    /// <summary>Counts events that a subscriber will not get, or that have none.</summary>
    void Count(EventOutcome outcome, StreamId stream, int events);
}

/// <summary>The limits of a <see cref="DeliveryEngine"/>.</summary>
internal sealed record DeliveryLimits
{
    /// <summary>The most batches of one delivery: Orleans' <c>BatchContainerBatchSize</c>.</summary>
    public int BatchesPerCall { get; init; } = 1;

    /// <summary>The most calls under way. One class gets half of them, which is as many new streams as Orleans' agents take up at a time.</summary>
    public int Calls { get; init; } = 8192;

    public int CallsPerGrain { get; init; } = 64;

    public TimeSpan FirstPause { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>It leaves a second of the promised ten for the lookup that follows.</summary>
    public TimeSpan MaxPause { get; init; } = TimeSpan.FromSeconds(9);

    public TimeSpan PauseAfter(int failures) => TimeSpan.FromTicks((long)Math.Min(MaxPause.Ticks, FirstPause.Ticks * Math.Pow(2, failures - 1)));
}
