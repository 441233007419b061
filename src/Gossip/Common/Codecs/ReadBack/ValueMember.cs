using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Gossip.Codecs;

/// <summary>A field, with the property of its name. One of the two may be missing.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Members that were removed by trimming cannot be lost.")]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "Members that were removed by trimming cannot be lost.")]
internal sealed class ValueMember
{
    private const string Id = "Orleans.IdAttribute";

    private readonly Type _owner;

    /// <param name="owner">The class whose objects have it, which may have inherited it.</param>
    /// <param name="field">The field.</param>
    /// <param name="property">The property.</param>
    public ValueMember(Type owner, FieldInfo? field, PropertyInfo? property)
    {
        _owner = owner;
        Field = field;
        Property = property;
        Type = field?.FieldType ?? property!.PropertyType;
        IsHidden = field?.IsPublic != true && !CanRestore(property);
        Info = FindInfo();
        HasId = FindId();
        IsExcluded = FindExclusion();
        HasConverter = (SerializerAttributes.JsonConverter(Info) ?? SerializerAttributes.OtherConverter(Info)) is not null;
        IsDirect = !IsHidden && (Info is not PropertyInfo shown || IsAutomatic(shown));
    }

    public FieldInfo? Field { get; }

    public PropertyInfo? Property { get; }

    /// <summary>The one of the two that its user knows.</summary>
    public MemberInfo Info { get; }

    public Type Type { get; }

    /// <summary>Whether it is neither a public field, nor behind a public property that can restore it.</summary>
    public bool IsHidden { get; }

    /// <inheritdoc cref="SerializerAttributes.IsExcluded"/>
    public bool IsExcluded { get; }

    /// <summary>Whether Orleans' serializer writes it.</summary>
    public bool HasId { get; }

    public bool HasConverter { get; }

    /// <summary>Whether no code of the application runs when it is read or set.</summary>
    public bool IsDirect { get; }

    public bool LacksId => this is { HasId: false, IsHidden: false, IsExcluded: false };

    public bool IsHiddenWithoutId => this is { HasId: false, IsHidden: true };

    /// <summary>Whether a public property shows it as a collection.</summary>
    public bool IsShownAsCollection => Info.DeclaringType!.GetProperties(ValueLayout.Declared)
        .Where(static property => property.GetMethod?.IsPublic == true && ValueLayout.IsCollectionType(property.PropertyType))
        .Any(property => property == Property || GetterAnalysis.Returns(property.GetMethod!, Field!));

    public bool IsNonSerialized => SerializerAttributes.Has(Field, "System.NonSerializedAttribute");

    public bool IsState => !IsExcluded && !BelongsToProcess(Type);

    /// <inheritdoc cref="GetterAnalysis.FillersOf"/>
    public MethodInfo[] Fillers => field ??= GetterAnalysis.FillersOf(Field!, _owner);

    public static bool IsLock(Type type) => type.Namespace == "System.Threading" && type != typeof(CancellationToken);

    /// <summary>Whether a type is an event or a lock.</summary>
    public static bool BelongsToProcess(Type type) => type.IsAssignableTo(typeof(Delegate)) || IsLock(type);

    public static bool IsAutomatic(PropertyInfo property) => Array.TrueForAll(property.GetAccessors(nonPublic: true), IsGenerated);

    /// <summary>C# names its own fields <c>&lt;Name&gt;…</c>, and F# <c>Name@</c>.</summary>
    public static string NameInSource(MemberInfo member) => member.Name.TrimStart('<').Split('>', '@')[0];

    public bool HasName(string? name) => name is not null && (name == Field?.Name || name == Property?.Name);

    public object? Get(object owner) => Field is null ? Property!.GetValue(owner) : Field.GetValue(owner);

    public override string ToString() => $"{Info.DeclaringType!.Name.Split('`')[0]}.{NameInSource(Info)}";

    private static bool IsGenerated(MethodInfo method) => method.IsDefined(typeof(CompilerGeneratedAttribute));

    private static bool CanRestore(PropertyInfo? property) => property switch
    {
        { GetMethod.IsPublic: true, CanWrite: true } => true,
        { GetMethod.IsPublic: true } => IsAutomatic(property),
        _ => false,
    };

    /// <summary>Orleans numbers the parameters of a record, and all public properties if an option says so.</summary>
    private static bool IsNumberedByOrleans(PropertyInfo? property)
    {
        if (SerializerAttributes.Find(property?.DeclaringType, "Orleans.GenerateSerializerAttribute") is not { } options)
        {
            return false;
        }

        if (options.Option("GenerateFieldIds") is int and not 0)
        {
            return true;
        }

        var deconstructs = property!.DeclaringType!.GetMethods(ValueLayout.Declared).Where(static method => method.Name == "Deconstruct");
        var isParameter = deconstructs.FirstOrDefault(IsGenerated)?.GetParameters().Any(parameter => parameter.Name == property.Name) == true;
        return isParameter && options.Option("IncludePrimaryConstructorParameters") is not false;
    }

    private MemberInfo FindInfo()
    {
        if (Property is null)
        {
            return Field!;
        }

        return IsHidden && !IsAutomatic(Property) ? Field! : Property;
    }

    private bool FindId()
    {
        if (SerializerAttributes.Has(Field, Id) || SerializerAttributes.Has(Property, Id))
        {
            return true;
        }

        return !IsNonSerialized && IsNumberedByOrleans(Property);
    }

    private bool FindExclusion()
    {
        if (SerializerAttributes.IsExcluded(Field) || SerializerAttributes.IsExcluded(Property))
        {
            return true;
        }

        if (Field is null || !IsHiddenWithoutId)
        {
            return false;
        }

        return GetterAnalysis.IsShownOnlyByIgnored(Field, Field.DeclaringType!.GetProperties(ValueLayout.Declared));
    }
}
