using System.Reflection;
using System.Runtime.CompilerServices;

namespace Gossip.Codecs;

/// <summary>Says how a value can be written by name.</summary>
internal static class SerializationHints
{
    /// <summary>Says how to leave out a hidden member. This advice comes first, because most of them are bookkeeping, such as a flag or a logger.</summary>
    public static string ToExclude(ValueMember member) => member.Info switch
    {
        PropertyInfo => "If it may be lost, mark it with [field: NonSerialized].",
        { Name: ['<', ..] } => "If it may be lost, assign it to a field with [NonSerialized].",
        _ => "If it may be lost, mark it with [NonSerialized].",
    };

    /// <summary>Adds remedies to a cause: an edit of the type if that is possible, and a registration if the type is not next to the written one.</summary>
    public static string For(Type type, Type? root, string cause, string? edit)
    {
        var written = root ?? type;
        var (name, number) = root is null ? ("T", "number") : (TypeNames.InSource(root), NumberOf(root));
        var registration = type switch
        {
            _ when TypeOrigin.IsProtobuf(written) => $"Call MessageTypes.RegisterProtobuf<{name}>({number}) of the package Orleans.Gossip.Protobuf.",
            { Namespace: "Microsoft.FSharp.Collections" } => $"Call MessageTypes.Register<{name}>({number}, JsonCodec.Default).",
            _ => $"Use another type, or give JsonSerializerOptions a TypeInfoResolver and a converter for {TypeNames.InSource(type)}, "
                + $"and call MessageTypes.Register({number}, jsonOptions.GetTypeInfo<{name}>(), JsonCodec.Default).",
        };
        if (edit is null || !TypeOrigin.IsEditable(type))
        {
            return $"{cause} {registration}";
        }

        return type.Assembly == written.Assembly ? $"{cause} {edit}" : $"{cause} {edit} {registration}";
    }

    public static string For(Difference difference, Type root, string codec)
    {
        var cause = difference.Describe(root);
        var accept = $"If that does not matter, call MessageTypes.Register<{TypeNames.InSource(root)}>({NumberOf(root)}, {codec}.Default).";
        var owner = difference.Foreign ?? difference.Member?.Info.DeclaringType ?? root;
        return difference switch
        {
            { Member: { IsHidden: true, Info.Name: ['<', ..] } member } =>
                For(member.Info.DeclaringType!, root, cause, $"{ToExclude(member)} To keep it, make it a public property."),
            { Member: { IsHidden: true } member } when !IsOwnCollection(member.Info.DeclaringType) =>
                For(member.Info.DeclaringType!, root, cause, $"It is not public. {ToExclude(member)} To keep it, mark it with [JsonInclude]."),
            { Foreign: null, Change: Change.Untyped } => $"{cause} Declare it with its own type. {accept}",
            { Foreign: null, Change: Change.Comparer } => $"{cause} Make it a property whose initializer has that comparer, and use MessagePack. {accept}",
            { Foreign: null, Change: Change.Class, Written: { } written } when !ValueLayout.Of(written).IsCollection =>
                $"{cause} List that class on its base, with [JsonDerivedType] or MessagePack's [Union].",
            { Foreign: null or { Namespace: "System.Text.Json" or "System.Text.Json.Nodes" } } when IsJsonWithinMessagePack(difference, codec) =>
                $"{cause} Let its converter keep it. If a long number was rounded, register {TypeNames.InSource(root)} with JsonCodec.Default.",
            { Foreign: null } when new[] { difference.Written, owner }.FirstOrDefault(IsOwnCollection) is { } collection => For(
                collection, root, cause, "Only the items of a collection are written, so let a class have a collection of .NET as a property."),
            { Member: { } member } when SerializerAttributes.IsWithheld(member.Info) => For(
                owner, root, cause, "Its class has only the listed members. To keep it, add [DataMember]. If it may be lost, add [JsonIgnore]."),
            _ => For(owner, root, cause,
                "Let its setter, constructor and converter keep the value that they get. If it may change, mark its field with [NonSerialized]."),
        };
    }

    private static bool IsOwnCollection(Type? type)
    {
        if (type is not { IsArray: false } || TypeOrigin.IsLibrary(type))
        {
            return false;
        }

        return ValueLayout.IsCollectionType(type);
    }

    private static string NumberOf(Type root) => $"MessageTypeNumber.FromName(\"{TypeNames.Of(root)}\")";

    private static bool IsJsonWithinMessagePack(Difference difference, string codec) =>
        codec == nameof(MessagePackCodec) && difference.Path.Exists(static member => IsWrittenAsJson(member.Info.DeclaringType!));

    private static bool IsWrittenAsJson(Type type) => type.IsAssignableTo(typeof(IUnion)) || SerializerAttributes.JsonConverter(type) is not null;
}
