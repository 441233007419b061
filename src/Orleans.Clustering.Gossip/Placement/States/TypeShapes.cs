using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.Serialization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Serialization;
using Gossip.Codecs;
using Orleans.Serialization.Configuration;
using Orleans.Serialization.Invocation;
using Orleans.Serialization.Serializers;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Computes the <i>shape</i> of a type: a hash of its name, base, fields and serialization attributes. Two builds with the same shape read each other's
/// bytes into the same members. Thread-safe.
/// </summary>
internal sealed class TypeShapes
{
    /// <summary>The characters of a shape. With their 48 bits, a changed type matches one of 10 000 others by chance once in 3·10¹⁰ changes.</summary>
    public const int Length = 8;

    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly Type[] ReadCallbacks = [typeof(IJsonOnDeserialized), typeof(IJsonOnDeserializing), typeof(IDeserializationCallback)];

    private readonly ConcurrentDictionary<Type, string> _shapes = new();
    private readonly Dictionary<Type, Type> _surrogates = [];
    private readonly List<Type> _serializable;

    public TypeShapes(TypeManifestOptions manifest)
    {
        foreach (var arguments in ArgumentsOf(manifest.Converters, typeof(IConverter<,>)))
        {
            _surrogates[DefinitionOf(arguments[0])] = arguments[1];
        }

        var written = ArgumentsOf(manifest.Serializers, typeof(Serialization.Codecs.IFieldCodec<>))
            .Concat(ArgumentsOf(manifest.Serializers, typeof(IBaseCodec<>)));
        var values = written.Select(static arguments => arguments[0]).Where(static type => !type.IsAssignableTo(typeof(IInvokable)));
        _serializable = [.. values, .. _surrogates.Keys];
    }

    public static string Hash(string description) => Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(description)))[..Length];

    /// <summary>Gets the shapes that another silo needs for an object of a type: of its class, its bases and its type arguments.</summary>
    public IEnumerable<string> NeededFor(Type type) => PartsOf(type).Select(part => _shapes.GetOrAdd(part, ComputeShape));

    /// <summary>Gets the shapes of all serializable types, of some further ones, and of the types of their fields.</summary>
    public SortedSet<string> ListAll(IEnumerable<Type> further)
    {
        SortedSet<string> shapes = new(StringComparer.Ordinal);
        HashSet<Type> seen = [];
        Stack<Type> open = new(_serializable.Concat(further));
        while (open.TryPop(out var next))
        {
            try
            {
                foreach (var part in PartsOf(next).Where(seen.Add))
                {
                    shapes.Add(ComputeShape(part));
                    Array.ForEach(part.GetFields(Declared), field => open.Push(field.FieldType));
                }
            }
            catch (Exception e) when (e is TypeLoadException or IOException)
            {
                // The silo lacks an assembly for the type, so it cannot take such a value. It publishes no shape for the type.
            }
        }

        return shapes;
    }

    private static IEnumerable<Type[]> ArgumentsOf(IEnumerable<Type> classes, Type contract) =>
        from implemented in classes.SelectMany(static each => each.GetInterfaces())
        where implemented.IsGenericType && implemented.GetGenericTypeDefinition() == contract
        select implemented.GenericTypeArguments;

    private static Type DefinitionOf(Type type) => type.IsGenericType ? type.GetGenericTypeDefinition() : type;

    private static bool RunsCodeWhenRead(Type type) =>
        Array.Exists(ReadCallbacks, type.IsAssignableTo)
        || type.GetMethods(Declared)
            .Any(static method => method.IsDefined(typeof(OnDeserializedAttribute)) || method.IsDefined(typeof(OnDeserializingAttribute)));

    private static void Describe(MemberInfo member, Type? type, StringBuilder text)
    {
        text.Append(member.Name).Append(':').Append(type);
        foreach (var attribute in member.CustomAttributes.Where(static each => each.AttributeType.Assembly == typeof(IdAttribute).Assembly))
        {
            text.Append('[').Append(attribute.AttributeType.Name).AppendJoin(',', attribute.ConstructorArguments).AppendJoin(',', attribute.NamedArguments);
        }

        text.Append(';');
    }

    /// <summary>Gets the application's types that a type is made of, without type arguments.</summary>
    private HashSet<Type> PartsOf(Type type)
    {
        HashSet<Type> seen = [];
        Stack<Type> open = new([type]);
        while (open.TryPop(out var next))
        {
            if (next.HasElementType)
            {
                open.Push(next.GetElementType()!);
                continue;
            }

            Array.ForEach(next.GenericTypeArguments, open.Push);
            var definition = DefinitionOf(next);
            var needsNoShape = next.IsGenericParameter || next.IsFunctionPointer || TypeOrigin.IsPlatform(definition);
            if (needsNoShape || seen.Contains(definition))
            {
                continue;
            }

            seen.Add(definition);
            open.Push(definition.BaseType ?? typeof(object));
            open.Push(_surrogates.GetValueOrDefault(definition, typeof(object)));
        }

        return seen;
    }

    private string ComputeShape(Type type)
    {
        var text = new StringBuilder($"{type}, {type.Assembly.GetName().Name} as {_surrogates.GetValueOrDefault(type)};");
        Describe(type, type.BaseType, text);

        // The order counts, because Orleans numbers the parameters of a record by it.
        foreach (var field in type.GetFields(Declared).OrderBy(static field => field.MetadataToken))
        {
            Describe(field, field.FieldType, text);
        }

        var numbered = type.GetProperties(Declared).Where(static each => each.IsDefined(typeof(IdAttribute)));
        foreach (var property in numbered.OrderBy(static each => each.MetadataToken))
        {
            Describe(property, property.PropertyType, text);
        }

        // A storage may keep the name of an enum's value, and a migration sends its number.
        if (type.IsEnum)
        {
            var values = type.GetFields(BindingFlags.Public | BindingFlags.Static);
            text.AppendJoin(',', values.Select(static each => FormattableString.Invariant($"{each.Name}={each.GetRawConstantValue()}")));
        }

        // A migration skips what such code does at a read, such as an upgrade of old values. So only the same build has the same shape.
        if (RunsCodeWhenRead(type))
        {
            text.Append(type.Module.ModuleVersionId);
        }

        return Hash(text.ToString());
    }
}
