using System.Collections.Concurrent;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Serialization;

namespace Orleans.Clustering.Gossip;

/// <summary>The persistent states of one grain, as a migration would carry them now.</summary>
internal sealed class MigrationState
{
    /// <summary>The reason for which the states must not be sent, or null.</summary>
    public string? Problem { get; set; }

    /// <summary>The size of the states that are sent. It is 0 only if there is none.</summary>
    public long Bytes { get; set; }

    /// <summary>The types of the objects in the states.</summary>
    public HashSet<Type> Types { get; } = [];

    /// <summary>The states that the next activation reads from the storage.</summary>
    public List<IGrainMigrationParticipant> LeftBehind { get; } = [];
}

/// <summary>Sends a grain's states through Orleans' serializer and back, to see whether they would arrive whole. Thread-safe.</summary>
internal sealed class StateInspector(Serializer serializer, IOptions<SiloMessagingOptions> messaging)
{
    private readonly ConcurrentDictionary<Type, int> _declaredFacets = new();

    /// <summary>One message carries the states, together with the calls that wait for the grain.</summary>
    private long MaxBytes => Math.Min(MoveLimiter.MaxBytes, messaging.Value.MaxMessageBodySize / 2);

    /// <summary>Call it in a turn of the grain. Never throws.</summary>
    public MigrationState Inspect(LocalGrain grain)
    {
        var migrating = new MigrationState();
        try
        {
            migrating.Problem = FindProblem(grain, migrating);
        }
        catch (Exception e)
        {
            migrating.Problem = $"Orleans' serializer cannot serialize its state: {e.GetBaseException().Message}";
        }

        return migrating;
    }

    private static int CountFacets(Type grainClass) =>
        grainClass.GetConstructors().Select(static each => each.GetParameters().Count(GrainClassInspector.IsPersistentState)).DefaultIfEmpty().Min();

    private string? FindProblem(LocalGrain grain, MigrationState migrating)
    {
        if (grain.Facets.Length < _declaredFacets.GetOrAdd(grain.Instance.GetType(), CountFacets))
        {
            return "its state cannot be checked. Register your IPersistentStateFactory before AddGossipPlacement()";
        }

        var states = GrainStateHandle.AllOf(grain);
        if (states.CountBy(static state => state.Name, StringComparer.Ordinal).FirstOrDefault(static name => name.Value > 1).Key is { } shared)
        {
            return $"two of its states have the name '{shared}', so both would get the same value";
        }

        foreach (var state in states)
        {
            if (Load(state, migrating) is { } problem)
            {
                return problem;
            }
        }

        return null;
    }

    private string? Load(GrainStateHandle state, MigrationState migrating)
    {
        byte[] bytes;
        try
        {
            bytes = state.Write(serializer);
        }
        catch (Exception) when (state.Facet is IGrainMigrationParticipant facet)
        {
            // The class may carry fields of its own, and Orleans reads a missing facet again. A Grain<T> would get a null State.
            migrating.LeftBehind.Add(facet);
            return null;
        }

        migrating.Bytes += bytes.Length;
        if (migrating.Bytes > MaxBytes)
        {
            return $"its state has more than {MaxBytes / 1024} KiB";
        }

        var lost = ValueComparison.FindLoss(state.Value, state.Read(serializer, bytes), migrating.Types);
        return lost is null ? null : $"Orleans' serializer would lose or change {lost}";
    }
}
