using System.Reflection;
using Gossip.Codecs;
using Orleans.Core;
using Orleans.Placement;
using Orleans.Storage;

namespace Orleans.Clustering.Gossip;

/// <summary>Finds the classes whose grains a drain neither migrates nor deactivates.</summary>
internal static class ImmovableClasses
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <param name="type">The class.</param>
    /// <param name="asks">Whether the application wants its grains to migrate.</param>
    public static string? FindReason(Type type, bool asks)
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

        // Such as the queues of memory streams, and the table of reminders in memory.
        var carriesData = TypeOrigin.IsOrleans(type) && type.IsAssignableTo(typeof(IGrainMigrationParticipant));
        var hasStorage = held.Exists(static each => each.IsGenericType && each.GetGenericTypeDefinition() == typeof(IStorage<>));
        return carriesData && !hasStorage && !asks ? "deactivation would lose its data. To migrate it, opt in with ShouldMigrate" : null;
    }

    /// <summary>Gets the types of a grain's fields and of its constructors' parameters, with their interfaces.</summary>
    private static List<Type> ListHeldTypes(Type type)
    {
        var held = GrainClassInspector.ParametersOf(type).Select(static parameter => parameter.ParameterType).ToList();
        held.AddRange(GrainClassInspector.OwnLevelsOf(type).SelectMany(static level => level.GetFields(Declared)).Select(static field => field.FieldType));

        return [.. held.SelectMany(static each => each.GetInterfaces().Append(each))];
    }
}
