using System.Collections.Concurrent;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Core;
using Orleans.Serialization;

namespace Orleans.Clustering.Gossip;

/// <summary>The persistent states of one grain, as a migration would carry them now.</summary>
internal sealed class Cargo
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
    private long MaxBytes => Math.Min(MoveGate.MaxBytes, messaging.Value.MaxMessageBodySize / 2);

    /// <summary>Call it in a turn of the grain. Never throws.</summary>
    public Cargo Inspect(LocalGrain grain, WayOut wayOut)
    {
        var cargo = new Cargo();
        try
        {
            cargo.Problem = FindProblem(grain, wayOut, cargo);
        }
        catch (Exception e)
        {
            cargo.Problem = $"Orleans' serializer cannot carry its state: {e.GetBaseException().Message}";
        }

        return cargo;
    }

    private static int CountFacets(Type grainClass) =>
        grainClass.GetConstructors().Select(static each => each.GetParameters().Count(ClassParts.IsPersistentState)).DefaultIfEmpty().Min();

    private static bool IsOrleansOwn(object facet) =>
        facet.GetType().BaseType is { IsGenericType: true } parent && parent.GetGenericTypeDefinition() == typeof(StateStorageBridge<>)
        && TypeOrigin.IsOrleans(facet.GetType());

    private string? FindProblem(LocalGrain grain, WayOut wayOut, Cargo cargo)
    {
        if (grain.Facets.Length < _declaredFacets.GetOrAdd(grain.Instance.GetType(), CountFacets))
        {
            return "its state cannot be checked. Register your IPersistentStateFactory before AddGossipPlacement()";
        }

        foreach (var state in HeldState.AllOf(grain))
        {
            if (wayOut == WayOut.MigratesAsState && state.Facet is { } facet && !IsOrleansOwn(facet))
            {
                return $"its state is a {facet.GetType().Name}, which may not migrate";
            }

            if (Load(state, wayOut, cargo) is { } problem)
            {
                return problem;
            }
        }

        return null;
    }

    private string? Load(HeldState state, WayOut wayOut, Cargo cargo)
    {
        byte[] bytes;
        try
        {
            bytes = state.Write(serializer);
        }
        catch (Exception) when (wayOut == WayOut.MigratesAsAsked && state.Facet is IGrainMigrationParticipant facet)
        {
            // The class may carry fields of its own, and Orleans reads a missing facet again. A Grain<T> would get a null State.
            cargo.LeftBehind.Add(facet);
            return null;
        }

        cargo.Bytes += bytes.Length;
        if (cargo.Bytes > MaxBytes)
        {
            return $"its state has more than {MaxBytes / 1024} KiB";
        }

        var lost = ValueComparison.FindLoss(state.Value, state.Read(serializer, bytes), cargo.Types);
        return lost is null ? null : $"Orleans' serializer would lose or change {lost}";
    }
}
