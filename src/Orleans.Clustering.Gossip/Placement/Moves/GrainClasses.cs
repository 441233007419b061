using System.Collections.Concurrent;
using System.Reflection;
using Gossip;
using Orleans.CodeGeneration;
using Orleans.Core;
using Orleans.Metadata;
using Orleans.Placement;
using Orleans.Storage;

namespace Orleans.Clustering.Gossip;

/// <summary>What a migration must know of a grain class.</summary>
/// <param name="WhyImmovable">The reason for which its grains must not move, or null.</param>
/// <param name="MayCallWhileMoving">Whether it has code for its activation or deactivation, which may call other grains.</param>
/// <param name="Interface">Its interface with the highest version. A silo with an older version would deactivate the grain at the next call.</param>
/// <param name="Version">That version, or 0 if no interface has one.</param>
internal sealed record GrainClass(string? WhyImmovable, bool MayCallWhileMoving, GrainInterfaceType Interface, ushort Version);

/// <summary>Examines each grain class once. Thread-safe.</summary>
internal sealed class GrainClasses(GrainInterfaceTypeResolver interfaces)
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private readonly ConcurrentDictionary<Type, GrainClass> _known = new();

    public GrainClass Of(object grain) => _known.GetOrAdd(grain.GetType(), Examine);

    private static string? FindWhyImmovable(Type type)
    {
        if (type.IsDefined(typeof(ImmovableAttribute), inherit: true))
        {
            return "its class is [Immovable]";
        }

        if (type.IsAssignableTo(typeof(IMemoryStorageGrain)))
        {
            return "a move would lose the data of the memory storage";
        }

        // The package for transactions is not referenced. Between the calls of a transaction, its locks exist only in the activation.
        var held = ListHeldTypes(type).ToList();
        if (held.Exists(static each => each is { Namespace: "Orleans.Transactions.Abstractions", Name: "ITransactionalState`1" or "ITransactionCommitter`1" }))
        {
            return "a move could abort its transactions";
        }

        // A storage with JSON keeps such a member. After a move it would be empty, and the grain's next write would erase it.
        var states = held.Where(static each => each.IsGenericType && each.GetGenericTypeDefinition() == typeof(IStorage<>));
        var lost = states.Select(MessageHostLink.FindMemberWithoutId).FirstOrDefault(static member => member is not null);
        return lost is null ? null : $"a move would lose {lost} of its state. Give that member [Id], or [field: NonSerialized]";
    }

    /// <summary>Gets the types of a grain's fields and of its constructors' parameters, with their interfaces.</summary>
    private static IEnumerable<Type> ListHeldTypes(Type type)
    {
        var held = type.GetConstructors().SelectMany(static each => each.GetParameters()).Select(static parameter => parameter.ParameterType).ToList();
        for (var level = type; level is not null; level = level.BaseType)
        {
            held.AddRange(level.GetFields(Declared).Select(static field => field.FieldType));
        }

        return held.SelectMany(static each => each.GetInterfaces().Append(each));
    }

    private static bool HasLifecycleCode(Type type)
    {
        var hooks = type.GetInterfaces()
            .Where(static each => each == typeof(IGrainBase) || each == typeof(ILifecycleParticipant<IGrainLifecycle>))
            .SelectMany(each => type.GetInterfaceMap(each).TargetMethods)
            .Where(static method => !method.IsSpecialName);
        return hooks.Any(static method => method.DeclaringType?.Assembly != typeof(Grain).Assembly);
    }

    private static ushort VersionOf(Type grainInterface) => grainInterface.GetCustomAttribute<VersionAttribute>()?.Version ?? 0;

    private GrainClass Examine(Type type)
    {
        var whyImmovable = FindWhyImmovable(type);
        return type.GetInterfaces().Where(static each => VersionOf(each) > 0).MaxBy(VersionOf) is { } newest
            ? new GrainClass(whyImmovable, HasLifecycleCode(type), interfaces.GetGrainInterfaceType(newest), VersionOf(newest))
            : new GrainClass(whyImmovable, HasLifecycleCode(type), Interface: default, Version: 0);
    }
}
