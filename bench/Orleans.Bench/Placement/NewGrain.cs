using Orleans.Clustering.Gossip;
using Orleans.Placement;

namespace Orleans.Bench.Placement;

/// <summary>A grain that gets one call.</summary>
public interface INewGrain : IGrainWithIntegerKey
{
    /// <summary>Notes the grain for its deactivation after the round.</summary>
    Task TouchAsync();
}

/// <inheritdoc cref="INewGrain"/>
[RandomPlacement] // the default follows the load, so the sides would differ in their shares of local calls
public abstract class NewGrain : Grain, INewGrain
{
    /// <inheritdoc/>
    public Task TouchAsync()
    {
        FirstCalls.Note(GrainContext);
        return Task.CompletedTask;
    }
}

/// <summary>The grain of the row without a cordon.</summary>
public sealed class AnywhereGrain : NewGrain;

/// <summary>The grain of the row with a cordon.</summary>
public sealed class BesideCordonGrain : NewGrain;

/// <summary>The grain of the row with later calls. It stays active.</summary>
[RandomPlacement]
public sealed class ActiveGrain : Grain, INewGrain
{
    /// <inheritdoc/>
    public Task TouchAsync() => Task.CompletedTask;
}

/// <summary>The grain of the row with a computed tag. Its rule does no work, so that only the library's cost counts.</summary>
[RequireTagFrom<TaggedGrain>]
public sealed class TaggedGrain : NewGrain, IGrainTagRule
{
    internal const string Tag = "region-eu";

    /// <inheritdoc/>
    public static string? TagOf(GrainId grain, IReadOnlyDictionary<string, object> requestContext) => Tag;
}
