using System.Reflection;
using System.Text.Json.Serialization;

namespace Gossip.Codecs;

/// <summary>
/// Reads what the attributes of other serializers say about a member or a type. They are found by name, since few nodes have those libraries. An attribute
/// of System.Text.Json takes precedence.
/// </summary>
internal static class MemberMarks
{
    private const string DataContract = "System.Runtime.Serialization.DataContractAttribute";
    private const string DataMember = "System.Runtime.Serialization.DataMemberAttribute";
    private const string NewtonsoftProperty = "Newtonsoft.Json.JsonPropertyAttribute";

    public static CustomAttributeData? Find(MemberInfo? member, string attribute) =>
        member?.CustomAttributes.FirstOrDefault(found => found.AttributeType.FullName == attribute);

    public static bool Has(MemberInfo? member, string attribute) => Find(member, attribute) is not null;

    /// <summary>Gets a named argument, or null.</summary>
    public static object? Option(this CustomAttributeData? attribute, string name) =>
        attribute?.NamedArguments.FirstOrDefault(option => option.MemberName == name).TypedValue.Value;

    /// <summary>Whether the user has said that a member may be lost.</summary>
    public static bool IsExcluded(MemberInfo? member) => IsIgnoredByJson(member) || IsIgnoredByOthers(member)
        || Has(member, "System.NonSerializedAttribute") || Has(member, "MessagePack.IgnoreMemberAttribute");

    public static bool IsIgnoredByJson(MemberInfo? member) => member?.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition
        is JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenWriting or JsonIgnoreCondition.WhenReading;

    /// <summary>Whether Orleans' grain storage leaves a member out. It may be a secret.</summary>
    public static bool IsWithheld(MemberInfo? member)
    {
        var listsMembers = Has(member?.DeclaringType, DataContract)
            || Find(member?.DeclaringType, "Newtonsoft.Json.JsonObjectAttribute") is { } json
            && (json.ConstructorArguments is [{ Value: 1 }] || json.Option("MemberSerialization") is 1); // OptIn
        return IsIgnoredByOthers(member) || (listsMembers && !Has(member, DataMember) && !Has(member, NewtonsoftProperty) && !IsListedForJson(member!));
    }

    /// <summary>Gets the name under which Orleans' grain storage keeps a member, if an attribute chooses one.</summary>
    public static string? OtherName(MemberInfo member)
    {
        var json = Find(member, NewtonsoftProperty);
        var name = json?.ConstructorArguments.FirstOrDefault().Value ?? json.Option("PropertyName") ?? Find(member, DataMember).Option("Name");
        return member.IsDefined(typeof(JsonPropertyNameAttribute)) ? null : name as string;
    }

    /// <summary>Gets the converter that an attribute of System.Text.Json names.</summary>
    public static Type? JsonConverter(MemberInfo? member) =>
        member?.GetCustomAttribute<JsonConverterAttribute>(inherit: false) is { } found ? found.ConverterType ?? found.GetType() : null;

    /// <summary>Gets the converter that an attribute of Newtonsoft.Json names, also for the items of a collection.</summary>
    public static Type? OtherConverter(MemberInfo? member) =>
        (Find(member, "Newtonsoft.Json.JsonConverterAttribute")?.ConstructorArguments[0].Value
            ?? Find(member, NewtonsoftProperty).Option("ItemConverterType")) as Type;

    /// <summary>Whether a converter is the application's, and so may encrypt.</summary>
    public static bool MayHide(Type? converter) => converter is { Namespace: not "Newtonsoft.Json.Converters" } && !UserCode.IsLibrary(converter);

    /// <summary>Whether a converter writes enumerations as names. Each library has one, and applications derive theirs from it.</summary>
    public static bool NamesEnums(Type? converter) =>
        converter is not null && (converter.Name.Contains("StringEnum", StringComparison.Ordinal) || NamesEnums(converter.BaseType));

    private static bool IsIgnoredByOthers(MemberInfo? member) =>
        (Has(member, "Newtonsoft.Json.JsonIgnoreAttribute") || Has(member, "System.Runtime.Serialization.IgnoreDataMemberAttribute"))
            && !IsListedForJson(member!);

    private static bool IsListedForJson(MemberInfo member) =>
        member.IsDefined(typeof(JsonIncludeAttribute)) || member.IsDefined(typeof(JsonPropertyNameAttribute));
}
