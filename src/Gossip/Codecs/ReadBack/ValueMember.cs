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

    public ValueMember(FieldInfo? field, PropertyInfo? property)
    {
        (Field, Property) = (field, property);
        Type = field?.FieldType ?? property!.PropertyType;
        IsHidden = field?.IsPublic != true && !(property is { GetMethod.IsPublic: true } && (property.CanWrite || IsAutomatic(property)));
        Info = property is not null && (!IsHidden || IsAutomatic(property)) ? property : field!;
        IsExcluded = MemberMarks.IsExcluded(field) || MemberMarks.IsExcluded(property);
        HasId = MemberMarks.Has(field, Id) || MemberMarks.Has(property, Id) || (!IsNonSerialized && IsNumberedByOrleans(property));
        HasConverter = (MemberMarks.JsonConverter(Info) ?? MemberMarks.OtherConverter(Info)) is not null;
    }

    public FieldInfo? Field { get; }

    public PropertyInfo? Property { get; }

    /// <summary>The one of the two that its user knows.</summary>
    public MemberInfo Info { get; }

    public Type Type { get; }

    /// <summary>Whether it is neither a public field, nor behind a public property that can restore it.</summary>
    public bool IsHidden { get; }

    /// <inheritdoc cref="MemberMarks.IsExcluded"/>
    public bool IsExcluded { get; }

    /// <summary>Whether Orleans' serializer writes it.</summary>
    public bool HasId { get; }

    public bool HasConverter { get; }

    public bool LacksId => !HasId && !IsHidden && !IsExcluded;

    public bool IsNonSerialized => MemberMarks.Has(Field, "System.NonSerializedAttribute");

    /// <summary>Whether no code of the application runs when it is read or set.</summary>
    public bool IsDirect => !IsHidden && (Info == Field || IsAutomatic(Property!));

    /// <summary>Events, locks and lazy caches belong to one process.</summary>
    public bool IsState =>
        !IsExcluded && !Type.IsAssignableTo(typeof(Delegate)) && !IsLock(Type) && !(IsHidden && Type.Name.StartsWith("Lazy`", StringComparison.Ordinal));

    public static bool IsLock(Type type) => type.Namespace == "System.Threading" && type != typeof(CancellationToken);

    public static bool IsAutomatic(PropertyInfo property) => Array.TrueForAll(property.GetAccessors(nonPublic: true), IsGenerated);

    /// <summary>C# names its own fields <c>&lt;Name&gt;…</c>, and F# <c>Name@</c>.</summary>
    public static string NameInSource(MemberInfo member) => member.Name.TrimStart('<').Split('>', '@')[0];

    public bool HasName(string? name) => name is not null && (name == Field?.Name || name == Property?.Name);

    public object? Get(object owner) => Field is null ? Property!.GetValue(owner) : Field.GetValue(owner);

    public override string ToString() => $"{Info.DeclaringType!.Name.Split('`')[0]}.{NameInSource(Info)}";

    private static bool IsGenerated(MethodInfo method) => method.IsDefined(typeof(CompilerGeneratedAttribute));

    /// <summary>Orleans numbers the parameters of a record, and all public properties if an option says so.</summary>
    private static bool IsNumberedByOrleans(PropertyInfo? property)
    {
        if (MemberMarks.Find(property?.DeclaringType, "Orleans.GenerateSerializerAttribute") is not { } options)
        {
            return false;
        }

        var deconstruct = Array.Find(property!.DeclaringType!.GetMethods(ValueLayout.Declared), static each => each.Name == "Deconstruct" && IsGenerated(each));
        var isParameter = deconstruct?.GetParameters().Any(parameter => parameter.Name == property.Name) == true;
        return options.Option("GenerateFieldIds") is int and not 0 || (isParameter && options.Option("IncludePrimaryConstructorParameters") is not false);
    }
}
