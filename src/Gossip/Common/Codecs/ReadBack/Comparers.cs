using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace Gossip.Codecs;

/// <summary>Finds and restores what a collection has beside its items. Thread-safe.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A comparer that trimming hides is neither restored nor missed.")]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "A comparer that trimming hides is neither restored nor missed.")]
internal static class Comparers
{
    private static readonly ConcurrentDictionary<Type, PropertyInfo?> Properties = new();
    private static readonly ConcurrentDictionary<Type, bool> UsualTypes = new();

    public static bool IsKeyed(object collection) => PropertyOf(collection) is not null;

    /// <summary>Gets the comparer of a set or a dictionary, unless it compares as the default one does.</summary>
    public static object? OwnOf(object collection) => PropertyOf(collection)?.GetValue(collection) switch
    {
        null => null,
        var comparer when UsualTypes.GetOrAdd(comparer.GetType(), IsUsual) => null,
        var comparer when comparer == StringComparer.Ordinal && !IsSorted(collection) => null,
        var comparer => comparer,
    };

    /// <summary>Whether a collection of .NET would behave otherwise if it were built from its items and its declared type.</summary>
    public static bool IsMoreThanItems(object collection, Type declared)
    {
        if (!IsKeyed(collection) || !TypeOrigin.IsLibrary(collection.GetType()))
        {
            return false;
        }

        var isReadAsList = declared.Name == typeof(ICollection<>).Name;
        var losesOrder = IsSorted(collection) && collection.GetType() != declared;
        return isReadAsList || losesOrder || OwnOf(collection) is not null;
    }

    /// <summary>
    /// Copies a collection into a new one with the class and the comparer of another. Returns it unchanged if that class cannot take its items.
    /// </summary>
    public static object CopyLike(object? model, object collection)
    {
        if (model is null || PropertyOf(model) is not { } property)
        {
            return collection;
        }

        try
        {
            var comparer = property.GetValue(model);
            if (Array.Find(model.GetType().GetConstructors(), TakesItemsAndComparer) is { } constructor)
            {
                return constructor.Invoke([collection, comparer]);
            }

            var ofImmutable = collection.GetType().GetMethods().Where(static method => method.Name.StartsWith("WithComparer", StringComparison.Ordinal));
            return ofImmutable.FirstOrDefault(TakesComparer)?.Invoke(collection, [comparer]) ?? collection;
        }
        catch (TargetInvocationException e) when (e.InnerException is ArgumentException)
        {
            return collection; // two of its keys are equal for that comparer
        }

        bool TakesItemsAndComparer(MethodBase method) =>
            method.GetParameters() is [var items, var last] && items.ParameterType.IsInstanceOfType(collection) && last.ParameterType == property.PropertyType;

        bool TakesComparer(MethodBase method) => method.GetParameters() is [var only] && only.ParameterType == property.PropertyType;
    }

    private static bool IsSorted(object collection) => PropertyOf(collection)!.PropertyType.Name == typeof(IComparer<>).Name;

    private static PropertyInfo? PropertyOf(object collection) => Properties.GetOrAdd(
        collection.GetType(), static type => Array.Find(type.GetProperties(), static property => property.Name is "Comparer" or "KeyComparer"));

    /// <summary>The default comparers of .NET have no fields. Ours and MessagePack-CSharp's differ from them only in their hash codes.</summary>
    private static bool IsUsual(Type comparer) => comparer switch
    {
        { Namespace: "MessagePack" } => true,
        { Namespace: "System.Collections.Generic", BaseType.IsGenericType: true } => comparer.GetFields(ValueLayout.Declared) is [],
        _ => comparer.Assembly == typeof(Comparers).Assembly,
    };
}
