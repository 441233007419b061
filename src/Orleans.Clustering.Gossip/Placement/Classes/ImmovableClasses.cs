using System.Reflection;
using Gossip;
using Orleans.Core;
using Orleans.Placement;
using Orleans.Storage;

namespace Orleans.Clustering.Gossip;

/// <summary>Finds the classes whose grains a drain neither migrates nor deactivates.</summary>
internal static class ImmovableClasses
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    public static string? FindReason(Type type)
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
        var held = ListHeldTypes(type);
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
    private static List<Type> ListHeldTypes(Type type)
    {
        var held = ClassParts.ParametersOf(type).Select(static parameter => parameter.ParameterType).ToList();
        held.AddRange(ClassParts.OwnLevelsOf(type).SelectMany(static level => level.GetFields(Declared)).Select(static field => field.FieldType));
        if (ClassParts.InheritedStateOf(type) is { } state)
        {
            held.Add(typeof(IStorage<>).MakeGenericType(state));
        }

        return [.. held.SelectMany(static each => each.GetInterfaces().Append(each))];
    }
}
