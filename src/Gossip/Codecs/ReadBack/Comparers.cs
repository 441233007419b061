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
    public static object? OwnOf(object collection)
    {
        var comparer = PropertyOf(collection)?.GetValue(collection);
        var isUsual = comparer is null || UsualTypes.GetOrAdd(comparer.GetType(), IsUsual) || (comparer == StringComparer.Ordinal && !IsSorted(collection));
        return isUsual ? null : comparer;
    }

    /// <summary>Whether a collection of .NET would behave otherwise if it were built from its items and its declared type.</summary>
    public static bool IsMoreThanItems(object collection, Type declared)
    {
        if (!IsKeyed(collection) || !UserCode.IsLibrary(collection.GetType()))
        {
            return false;
        }

        var takesDuplicates = declared.IsGenericType && declared.GetGenericTypeDefinition() == typeof(ICollection<>); // that is read as a list
        return takesDuplicates || OwnOf(collection) is not null || (IsSorted(collection) && collection.GetType() != declared);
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

        object?[] arguments = [collection, property.GetValue(model)];
        var constructor = Array.Find(model.GetType().GetConstructors(), each => each.GetParameters() is [var items, var comparer]
            && items.ParameterType.IsInstanceOfType(collection) && comparer.ParameterType == property.PropertyType);
        var ofImmutable = Array.Find(collection.GetType().GetMethods(), each => each.Name.StartsWith("WithComparer", StringComparison.Ordinal)
            && each.GetParameters() is [var comparer] && comparer.ParameterType == property.PropertyType);
        try
        {
            return constructor?.Invoke(arguments) ?? ofImmutable?.Invoke(collection, arguments[1..]) ?? collection;
        }
        catch (TargetInvocationException e) when (e.InnerException is ArgumentException)
        {
            return collection; // two of its keys are equal for that comparer
        }
    }

    private static bool IsSorted(object collection) => PropertyOf(collection)!.PropertyType.Name == typeof(IComparer<>).Name;

    private static PropertyInfo? PropertyOf(object collection) => Properties.GetOrAdd(
        collection.GetType(), static type => Array.Find(type.GetProperties(), static property => property.Name is "Comparer" or "KeyComparer"));

    /// <summary>The default comparers of .NET have no fields. Ours and MessagePack-CSharp's differ from them only in their hash codes.</summary>
    private static bool IsUsual(Type comparer) => comparer.Assembly == typeof(Comparers).Assembly || comparer.Namespace == "MessagePack"
        || (comparer is { Namespace: "System.Collections.Generic", BaseType.IsGenericType: true } && comparer.GetFields(ValueLayout.Declared) is []);
}
