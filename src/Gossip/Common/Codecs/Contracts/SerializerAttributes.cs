using System.Reflection;
using System.Text.Json.Serialization;

namespace Gossip.Codecs;

/// <summary>
/// Reads what the attributes of other serializers say about a member or a type. They are found by name, since few nodes have those libraries. An attribute
/// of System.Text.Json takes precedence.
/// </summary>
internal static class SerializerAttributes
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
    public static bool IsExcluded(MemberInfo? member) =>
        HasAny(member, "System.NonSerializedAttribute", "MessagePack.IgnoreMemberAttribute") || IsIgnoredByJson(member) || IsIgnoredByOthers(member);

    public static bool IsIgnoredByJson(MemberInfo? member) => member?.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition
        is JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenWriting or JsonIgnoreCondition.WhenReading;

    /// <summary>Whether Orleans' grain storage leaves a member out. It may be a secret.</summary>
    public static bool IsWithheld(MemberInfo? member)
    {
        if (member is null || IsListedForJson(member))
        {
            return false;
        }

        var isUnlisted = ListsMembers(member.DeclaringType) && !HasAny(member, DataMember, NewtonsoftProperty);
        return isUnlisted || IsIgnoredByOthers(member);
    }

    /// <summary>Gets the name under which Orleans' grain storage keeps a member, if an attribute chooses one.</summary>
    public static string? OtherName(MemberInfo member)
    {
        if (member.IsDefined(typeof(JsonPropertyNameAttribute)))
        {
            return null;
        }

        var json = Find(member, NewtonsoftProperty);
        object?[] names = [json?.ConstructorArguments.FirstOrDefault().Value, json.Option("PropertyName"), Find(member, DataMember).Option("Name")];
        return names.OfType<string>().FirstOrDefault();
    }

    /// <summary>Gets the converter that an attribute of System.Text.Json names.</summary>
    public static Type? JsonConverter(MemberInfo? member) => member?.GetCustomAttribute<JsonConverterAttribute>(inherit: false) switch
    {
        null => null,
        { ConverterType: { } named } => named,
        var derived => derived.GetType(),
    };

    /// <summary>Gets the converter that an attribute of Newtonsoft.Json names, also for the items of a collection.</summary>
    public static Type? OtherConverter(MemberInfo? member) =>
        (Find(member, "Newtonsoft.Json.JsonConverterAttribute")?.ConstructorArguments[0].Value
            ?? Find(member, NewtonsoftProperty).Option("ItemConverterType")) as Type;

    /// <summary>Whether a converter is the application's, and so may encrypt.</summary>
    public static bool MayHide(Type? converter) => converter is { Namespace: not "Newtonsoft.Json.Converters" } && !TypeOrigin.IsLibrary(converter);

    /// <summary>Whether a converter writes enumerations as names. Each library has one, and applications derive theirs from it.</summary>
    public static bool NamesEnums(Type? converter) => converter switch
    {
        null => false,
        _ when converter.Name.Contains("StringEnum", StringComparison.Ordinal) => true,
        _ => NamesEnums(converter.BaseType),
    };

    private static bool HasAny(MemberInfo? member, params string[] attributes) => Array.Exists(attributes, attribute => Has(member, attribute));

    private static bool ListsMembers(Type? type)
    {
        const int OptIn = 1;
        var json = Find(type, "Newtonsoft.Json.JsonObjectAttribute");
        var mode = json?.ConstructorArguments is [var given] ? given.Value : null;
        return Has(type, DataContract) || mode is OptIn || json.Option("MemberSerialization") is OptIn;
    }

    private static bool IsIgnoredByOthers(MemberInfo? member) =>
        HasAny(member, "Newtonsoft.Json.JsonIgnoreAttribute", "System.Runtime.Serialization.IgnoreDataMemberAttribute") && !IsListedForJson(member!);

    private static bool IsListedForJson(MemberInfo member) =>
        member.IsDefined(typeof(JsonIncludeAttribute)) || member.IsDefined(typeof(JsonPropertyNameAttribute));
}
