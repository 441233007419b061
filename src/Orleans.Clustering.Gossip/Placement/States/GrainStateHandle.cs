using System.Collections.Concurrent;
using System.Reflection;
using Orleans.Serialization;

namespace Orleans.Clustering.Gossip;

/// <summary>One persistent state of a grain. Use it only in a turn of the grain.</summary>
internal abstract class GrainStateHandle
{
    private static readonly ConcurrentDictionary<Type, Type?> InheritedKinds = new();

    /// <summary>The name under which a migration carries the state. The name of its storage is no part of that.</summary>
    public abstract string Name { get; }

    public abstract object? Value { get; }

    /// <summary>The <see cref="IPersistentState{TState}"/>, or null for the state of a <see cref="Grain{TGrainState}"/>.</summary>
    public abstract object? Facet { get; }

    public static GrainStateHandle[] AllOf(LocalGrain grain)
    {
        var kind = InheritedKindOf(grain);
        return kind is null ? grain.Facets : [.. grain.Facets, (GrainStateHandle)Activator.CreateInstance(kind, grain.Instance)!];
    }

    /// <summary>Serializes the state as a migration does.</summary>
    public abstract byte[] Write(Serializer serializer);

    /// <summary>Gets the value that a migration would deliver.</summary>
    public abstract object? Read(Serializer serializer, byte[] bytes);

    private static Type? InheritedKindOf(LocalGrain grain) => InheritedKinds.GetOrAdd(grain.Instance.GetType(), FindInheritedKind);

    private static Type? FindInheritedKind(Type grainClass) =>
        GrainClassInspector.InheritedStateOf(grainClass) is { } state ? typeof(GrainBaseClassState<>).MakeGenericType(state) : null;
}

internal abstract class GrainStateHandle<T> : GrainStateHandle
{
    public override byte[] Write(Serializer serializer) => serializer.SerializeToArray(new GrainState<T>((T)Value!));

    public override object? Read(Serializer serializer, byte[] bytes) => serializer.Deserialize<GrainState<T>>(bytes)!.State;
}

internal sealed class InjectedPersistentState<T>(IPersistentState<T> facet, string name) : GrainStateHandle<T>
{
    public override string Name => name;

    public override object? Value => facet.State;

    public override object Facet => facet;
}

internal sealed class GrainBaseClassState<T>(Grain<T> grain) : GrainStateHandle<T>
{
    /// <summary>The protected property that Orleans documents for subclasses.</summary>
    private static readonly PropertyInfo? State = typeof(Grain<T>).GetProperty("State", BindingFlags.Instance | BindingFlags.NonPublic);

    public override string Name => "state";

    public override object? Value => State is not null ? State.GetValue(grain) : throw new NotSupportedException("Grain<T> has no property State.");

    public override object? Facet => null;
}
