using System.Collections;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Gossip.Codecs;

/// <summary>The members that hold the state of a type's objects. Thread-safe.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Members that were removed by trimming cannot be lost.")]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "Members that were removed by trimming cannot be lost.")]
internal sealed class ValueLayout
{
    public const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, ValueLayout> Known = new();

    /// <summary>The type whose <c>Equals</c> replaces that of <see cref="object"/>, if there is one.</summary>
    private readonly Type? _equality;

    private ValueLayout(Type type)
    {
        var levels = LevelsOf(type);
        var equality = type.GetMethod(nameof(Equals), [typeof(object)])?.DeclaringType;
        _equality = levels.Find(level => level == equality);
        Type = type;
        IsCollection = IsCollectionType(type);
        IsQuery = IsCollection && IsOfCompilerOrLinq(type);
        IsOrleans = levels.Exists(static level => SerializerAttributes.Has(level, "Orleans.GenerateSerializerAttribute"));
        IsDocument = levels.Exists(static level => level.FullName is "Newtonsoft.Json.Linq.JToken" or "System.Xml.Linq.XNode" or "System.Text.StringBuilder");
        IsEquatable = HasWholeEquals(levels);
        Members = [.. levels.Where(HoldsState).SelectMany(MembersOf)];
        State = Array.FindAll(Members, MustReturn);
        IsFlat = !HidesFields && Array.TrueForAll(Members, static member => IsScalar(member.Type));
        IsMemory = type is { Namespace: "System", Name: "Memory`1" or "ReadOnlyMemory`1" };
        IsLazy = type is { Namespace: "System", Name: "Lazy`1" };
        IsPair = type.Name == typeof(KeyValuePair<,>).Name;
    }

    public Type Type { get; }

    public bool IsCollection { get; }

    /// <summary>Whether it is a sequence of the compiler or of LINQ, whose class no reader can create.</summary>
    public bool IsQuery { get; }

    /// <summary>The declared type of a collection's items.</summary>
    public Type Element => field ??= FindElement();

    /// <summary>The type by whose <c>Equals</c> a reader fills a set or a dictionary. Null for another collection.</summary>
    public Type? Key
    {
        get
        {
            if (Of(Element).IsPair)
            {
                return Element.GenericTypeArguments[0];
            }

            return Type.GetInterfaces().Append(Type).Any(static each => each.Name is "ISet`1" or "IReadOnlySet`1" or "IImmutableSet`1") ? Element : null;
        }
    }

    /// <summary>Whether it is a type of .NET or Orleans whose <c>Equals</c> compares the whole object.</summary>
    public bool IsEquatable { get; }

    /// <summary>Whether its text has all of its content, and its fields also say where that came from.</summary>
    public bool IsDocument { get; }

    /// <summary>Whether it is a structure whose default may be no valid value, such as an array without its array.</summary>
    public bool IsOpaque => this is { Type.IsValueType: true, IsEquatable: false } && Nullable.GetUnderlyingType(Type) is null;

    /// <summary>Whether it has only numbers, texts and times, and so is part of no cycle.</summary>
    public bool IsFlat { get; }

    /// <summary>Whether it is a part of an array.</summary>
    public bool IsMemory { get; }

    public bool IsLazy { get; }

    /// <summary>Whether it is an item of a dictionary.</summary>
    public bool IsPair { get; }

    /// <summary>Whether it or a base has <c>[GenerateSerializer]</c>.</summary>
    public bool IsOrleans { get; }

    public ValueMember[] Members { get; }

    /// <summary>The members that must return equal.</summary>
    public ValueMember[] State { get; }

    /// <summary>The same in Orleans' form, which also has what only JSON ignores.</summary>
    public ValueMember[] StateForOrleans => field ??= [.. State.Union(Members.Where(static member => member is { HasId: true, IsExcluded: true }))];

    /// <summary>The same in Orleans' grain storage.</summary>
    public ValueMember[] StateForGrains => field ??= Array.FindAll(State, member => !MayBeLeftOutOfGrainState(member));

    public HiddenMemberAnalysis Secrets => field ??= new(this);

    /// <summary>The fields of .NET's collections and exceptions have capacities and stack frames, which say nothing about the value.</summary>
    private bool HidesFields => IsCollection || Type.IsAssignableTo(typeof(Exception));

    public static ValueLayout Of(Type type) => Known.GetOrAdd(type, static type => new(type));

    public static void Clear() => Known.Clear();

    public static bool IsScalar(Type type) => type.IsEnum || Scalars.Find(type) is not null;

    public static bool IsCollectionType(Type type) => type != typeof(string) && type.IsAssignableTo(typeof(IEnumerable));

    public static Type WithoutNullable(Type type) => Nullable.GetUnderlyingType(type) ?? type;

    /// <summary>Compares the bits, because a structure's own <c>Equals</c> is code of the application.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "A structure needs no constructor.")]
    public static bool IsDefault([NotNullWhen(false)] object? value) => value switch
    {
        null => true,
        ValueType => RuntimeHelpers.Equals(value, RuntimeHelpers.GetUninitializedObject(value.GetType())),
        _ => false,
    };

    /// <summary>An <c>ImmutableArray</c> without an array cannot be enumerated, and returns empty.</summary>
    public static List<object?> ItemsOf(object collection) => IsDefault(collection) ? [] : [.. (IEnumerable)collection];

    /// <summary>Finds a public member without <c>[Id]</c> in a type, or in the declared types of its content.</summary>
    public static ValueMember? FindWithoutId(Type root)
    {
        const int MaxTypes = 1000; // a generic type can contain ever deeper versions of itself
        List<Type> types = [root];
        for (var i = 0; i < Math.Min(types.Count, MaxTypes); i++)
        {
            var members = Of(types[i]) is { IsOrleans: true } layout ? layout.Members : [];
            if (Array.Find(members, static member => member.LacksId) is { } found)
            {
                return found;
            }

            var elements = types[i].GenericTypeArguments.Append(types[i].GetElementType()).OfType<Type>();
            types = [.. types.Union(elements).Union(members.Where(static member => member.HasId).Select(static member => member.Type))];
        }

        return null;
    }

    public ValueMember? Find(string? name) => Array.Find(Members, member => member.HasName(name));

    private static List<Type> LevelsOf(Type type)
    {
        List<Type> levels = [];
        for (var level = type; level is not null; level = level.BaseType)
        {
            levels.Add(level);
        }

        levels.Remove(typeof(object));
        levels.Remove(typeof(ValueType));
        return levels;
    }

    private static bool IsOfCompilerOrLinq(Type type) => type is { Name: ['<', ..] } or { Namespace: "System.Linq", IsVisible: false };

    /// <summary>A property <c>Name</c> belongs to the compiler's fields of that name, and to <c>name</c>, <c>_name</c> and <c>m_name</c>.</summary>
    private static bool AreNamesakes(FieldInfo field, PropertyInfo property)
    {
        var name = ValueMember.NameInSource(field).AsSpan();
        var bare = name is ['m', '_', .. var rest] ? rest : name;
        return bare.TrimStart('_').Equals(property.Name, StringComparison.OrdinalIgnoreCase);
    }

    private bool HasWholeEquals(List<Type> levels)
    {
        // The Equals of a generic type would trust that of its arguments.
        if (IsCollection || levels.Find(TypeOrigin.IsLibrary) is { IsGenericType: true })
        {
            return false;
        }

        return IsScalar(Type) || (_equality is not null && TypeOrigin.IsLibrary(_equality));
    }

    private bool HoldsState(Type level)
    {
        if (IsScalar(Type) || IsQuery)
        {
            return false;
        }

        return !(HidesFields && TypeOrigin.IsLibrary(level));
    }

    private bool MustReturn(ValueMember member) => member switch
    {
        { IsState: false } => false,
        { IsHiddenWithoutId: false } => true,
        _ when IsCollection && _equality is not null => false, // it is the storage of the items, which are compared
        _ when IsOrleans => member.IsShownAsCollection, // otherwise the missing [Id] says that it may be lost
        _ => true,
    };

    /// <summary>A class may list its members, decide itself when one is written, or leave the <c>[Id]</c> off a private one.</summary>
    private bool MayBeLeftOutOfGrainState(ValueMember member)
    {
        if (IsOrleans && member.IsHiddenWithoutId)
        {
            return true;
        }

        return SerializerAttributes.IsWithheld(member.Info) || Type.GetMethod($"ShouldSerialize{member.Info.Name}", []) is not null;
    }

    /// <summary>Native AOT shows few fields, but it shows the properties that a contract names.</summary>
    private IEnumerable<ValueMember> MembersOf(Type level)
    {
        var properties = level.GetProperties(Declared);
        var fields = level.GetFields(Declared);
        var members = Array.ConvertAll(fields, field => new ValueMember(Type, field, Array.Find(properties, each => AreNamesakes(field, each))));
        if (RuntimeFeature.IsDynamicCodeSupported)
        {
            return members;
        }

        var unseen = properties.Except(members.Select(static member => member.Property)).OfType<PropertyInfo>()
            .Where(static property => property.GetMethod?.IsPublic == true)
            .Where(ValueMember.IsAutomatic);
        return members.Concat(unseen.Select(property => new ValueMember(Type, null, property)));
    }

    private Type FindElement()
    {
        if (Type.IsArray)
        {
            return Type.GetElementType()!;
        }

        var sequence = Array.Find([Type, .. Type.GetInterfaces()], static each => each.Name == typeof(IEnumerable<>).Name);
        return sequence?.GenericTypeArguments[0] ?? typeof(object);
    }
}
