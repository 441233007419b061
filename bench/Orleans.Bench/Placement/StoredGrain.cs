namespace Orleans.Bench.Placement;

/// <summary>A grain that keeps a number in the grain storage.</summary>
public interface IStoredGrain : IGrainWithIntegerKey
{
    /// <summary>Writes the number to the storage.</summary>
    Task SetAsync(int number);

    /// <summary>Gets the number from memory.</summary>
    Task<int> GetAsync();
}

/// <summary>The state of a <see cref="StoredGrain"/>.</summary>
[GenerateSerializer]
public sealed class StoredNumber
{
    /// <summary>The number, or 0 before the first write.</summary>
    [Id(0)]
    public int Value { get; set; }
}

/// <inheritdoc cref="IStoredGrain"/>
public sealed class StoredGrain([PersistentState("number")] IPersistentState<StoredNumber> stored) : Grain, IStoredGrain
{
    /// <inheritdoc/>
    public Task SetAsync(int number)
    {
        stored.State.Value = number;
        return stored.WriteStateAsync();
    }

    /// <inheritdoc/>
    public Task<int> GetAsync() => Task.FromResult(stored.State.Value);
}
