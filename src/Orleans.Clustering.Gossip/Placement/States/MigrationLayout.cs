using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using Gossip.Codecs;

namespace Orleans.Clustering.Gossip;

/// <summary>The part of an object that a type of .NET or Orleans holds. Its fields have caches and capacities, so they say nothing about its value.</summary>
internal enum FrameworkValueView
{
    None,

    /// <summary><c>Equals</c> compares the whole object.</summary>
    Equatable,

    /// <summary>An array of numbers, which is compared as one block of memory.</summary>
    Numbers,
    Collection,
    Unknown,
}

/// <summary>How <see cref="ValueComparison"/> looks into the objects of a type.</summary>
internal sealed record MigrationLayout(FieldInfo[] Fields, FrameworkValueView Core, PropertyInfo[] Comparers)
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, MigrationLayout> Known = new();

    public static MigrationLayout Of(Type type) => Known.GetOrAdd(type, Examine);

    private static MigrationLayout Examine(Type type)
    {
        if (type.IsEnum)
        {
            return new MigrationLayout([], FrameworkValueView.Equatable, []);
        }

        if (type.IsArray)
        {
            return new MigrationLayout([], type.GetElementType()!.IsPrimitive ? FrameworkValueView.Numbers : FrameworkValueView.Collection, []);
        }

        List<FieldInfo> fields = [];
        var level = type;
        for (; !TypeOrigin.IsPlatform(level); level = level.BaseType!)
        {
            fields.AddRange(level.GetFields(Declared));
        }

        if (level == typeof(object) || level == typeof(ValueType))
        {
            return new MigrationLayout([.. fields], FrameworkValueView.None, []);
        }

        if (level != typeof(string) && level.IsAssignableTo(typeof(IEnumerable)))
        {
            var comparers = Array.FindAll(level.GetProperties(), static property => property.Name is "Comparer" or "KeyComparer");
            return new MigrationLayout([.. fields], FrameworkValueView.Collection, comparers);
        }

        // Pairs and tuples may hold the application's types. Their Equals would trust the Equals of those.
        if (level.IsGenericType)
        {
            return new MigrationLayout([.. fields, .. level.GetFields(Declared)], FrameworkValueView.None, []);
        }

        return new MigrationLayout([], level == type ? FrameworkValueView.Equatable : FrameworkValueView.Unknown, []);
    }
}
