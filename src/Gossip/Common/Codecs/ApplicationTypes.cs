using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Gossip.Codecs;

/// <summary>
/// Relates the class that a value names to the type that its reader asks for. A class that this program lacks was renamed, or is another program's copy.
/// Its value is read by its members' names. No name loads an assembly. Thread-safe.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "A trimmed program finds no type.")]
[UnconditionalSuppressMessage("Trimming", "IL2057", Justification = "A trimmed program finds no type.")]
[UnconditionalSuppressMessage("Trimming", "IL2096", Justification = "A trimmed program finds no type.")]
internal static class ApplicationTypes
{
    private const int MaxGenericNameLength = 4096;

    private static readonly ConcurrentDictionary<Assembly, ILookup<int, Type>> Known = new();

    public static bool IsClass(Type type) => !TypeOrigin.IsOfFramework(type) && !type.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false);

    /// <summary>Whether this program has a class with the number of a name.</summary>
    public static bool IsKnown(Type wanted, int number) => Find(wanted, number) is not null;

    /// <summary>Gets the class of a name's number if it is derived from the wanted type, and otherwise null.</summary>
    /// <exception cref="PayloadException">The class is an unrelated type of the application.</exception>
    public static Type? FindDerived(Type wanted, int number) => Relate(wanted, Find(wanted, number));

    /// <inheritdoc cref="FindDerived(Type, int)"/>
    public static Type? FindDerived(Type wanted, string name) => Relate(wanted, Find(wanted, TypeNames.NumberOf(name)) ?? BuildGeneric(wanted, name));

    private static Type? Relate(Type wanted, Type? written)
    {
        if (written is not null && AreUnrelated(written, wanted))
        {
            throw new PayloadException($"The value was written as {written}, and cannot be read as {wanted}. Read it as its own type, and convert it.");
        }

        return written is { IsAbstract: false, ContainsGenericParameters: false } && written != wanted && wanted.IsAssignableFrom(written) ? written : null;
    }

    private static bool AreUnrelated(Type one, Type other)
    {
        if (one.IsConstructedGenericType && other.IsConstructedGenericType && one.GetGenericTypeDefinition() == other.GetGenericTypeDefinition())
        {
            return one.GenericTypeArguments.Zip(other.GenericTypeArguments, AreUnrelated).Contains(true);
        }

        var areCopies = TypeNames.Of(one) == TypeNames.Of(other);
        return IsClass(one) && IsClass(other) && !areCopies && !one.IsAssignableFrom(other) && !other.IsAssignableFrom(one);
    }

    private static Type? Find(Type wanted, int number) => JsonSerializer.IsReflectionEnabledByDefault && IsClass(wanted)
        ? Known.GetOrAdd(wanted.Assembly, ListAround)[number].MaxBy(wanted.IsAssignableFrom)
        : null;

    private static Type? BuildGeneric(Type wanted, string name)
    {
        if (name is not { Length: <= MaxGenericNameLength } || !name.EndsWith(']'))
        {
            return null;
        }

        try
        {
            return Type.GetType(name, static _ => null, (_, part, _) => Find(wanted, TypeNames.NumberOf(part)) ?? FindPlain(part), throwOnError: false);
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException or TypeLoadException or IOException)
        {
            return null; // the name is malformed, or its arguments no longer fit their class
        }
    }

    /// <summary>Finds a type of .NET that only holds data.</summary>
    private static Type? FindPlain(string name)
    {
        var type = AppDomain.CurrentDomain.GetAssemblies()
            .Where(static assembly => assembly.FullName!.StartsWith("System.", StringComparison.Ordinal))
            .Select(assembly => assembly.GetType(name))
            .FirstOrDefault(static found => found is not null);
        var isPlain = type is not null && (type.IsValueType || type == typeof(object) || Scalars.Find(type) is not null
            || type.Namespace.AsSpan().StartsWith("System.Collections."));
        return isPlain ? type : null;
    }

    /// <summary>Lists the types of an assembly, of those that use it, and of those with types for Orleans.</summary>
    private static ILookup<int, Type> ListAround(Assembly home) => AppDomain.CurrentDomain.GetAssemblies()
        .Where(assembly => assembly == home || Uses(assembly, home) || HasTypesForOrleans(assembly))
        .SelectMany(TypesOf)
        .Where(IsClass)
        .SelectMany(static type => new[] { TypeNames.Of(type), type.FullName! }.Distinct(StringComparer.Ordinal), static (type, name) => (type, name))
        .ToLookup(static each => TypeNames.NumberOf(each.name), static each => each.type);

    private static bool Uses(Assembly assembly, Assembly other) =>
        !assembly.IsDynamic && Array.Exists(assembly.GetReferencedAssemblies(), name => name.Name == other.GetName().Name);

    private static bool HasTypesForOrleans(Assembly assembly) =>
        !TypeOrigin.IsLibrary(assembly) && assembly.CustomAttributes.Any(static found => found.AttributeType.Name == "TypeManifestProviderAttribute");

    private static IEnumerable<Type> TypesOf(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException e)
        {
            return e.Types.OfType<Type>(); // the others need an assembly that was not deployed
        }
    }
}
