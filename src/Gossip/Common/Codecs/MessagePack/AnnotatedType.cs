using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using MessagePack;

namespace Gossip.Codecs;

/// <summary>Finds out whether the formatter of a type with MessagePack-CSharp attributes needs access to its private members.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Looks only for members that the formatters find by reflection, too.")]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "As above.")]
internal static class AnnotatedType
{
    /// <summary>
    /// Whether MessagePack-CSharp generated the formatter of a type. At run time, it generates an AnonymousSerializableFormatter to access private members,
    /// and otherwise a type in a dynamic assembly.
    /// </summary>
    public static bool IsGenerated(object formatter, Type type)
    {
        var formatterType = formatter.GetType();
        var isGeneratedAtRunTime =
            formatterType.Assembly.IsDynamic || formatterType.Name.StartsWith("AnonymousSerializableFormatter", StringComparison.Ordinal);
        return isGeneratedAtRunTime || IsSourceGenerated(formatterType, type);
    }

    /// <summary>Whether the type has a member that can be set only through non-public access, which MessagePack-CSharp does not use by default.</summary>
    public static bool NeedsPrivateAccess(Type type)
    {
        var usesNamesAsKeys = type.GetCustomAttribute<MessagePackObjectAttribute>()?.KeyAsPropertyName == true;
        var needsPrivateAccess = false;
        for (var declaring = type; declaring is not null; declaring = declaring.BaseType)
        {
            var keyed = declaring.GetMembers(ValueLayout.Declared).Where(member => HasKey(member, usesNamesAsKeys));
            foreach (var member in keyed.Where(member => !IsSetByConstructor(type, member)))
            {
                needsPrivateAccess |= member switch
                {
                    FieldInfo field => !field.IsPublic,
                    PropertyInfo { SetMethod: { } setter } => !setter.IsPublic,
                    _ => false,
                };
            }
        }

        return needsPrivateAccess;
    }

    /// <summary>Whether MessagePack-CSharp writes the type as an array.</summary>
    public static bool HasIntegerKeys(Type type) => type.GetMembers().Any(static member => member.GetCustomAttribute<KeyAttribute>()?.IntKey is not null);

    /// <summary>Whether the formatter runs no callback, and each constructor that it may choose only stores its arguments.</summary>
    public static bool IsReadWithoutCode(ValueLayout layout)
    {
        if (layout.Type.IsAssignableTo(typeof(IMessagePackSerializationCallbackReceiver)))
        {
            return false;
        }

        var candidates = layout.Type.GetConstructors(ValueLayout.Declared).Where(constructor => !IsCopyConstructor(constructor));
        return candidates.All(constructor => ConstructorProof.OnlyStores(constructor, Array.ConvertAll(constructor.GetParameters(), MemberOf)));

        bool IsCopyConstructor(ConstructorInfo constructor) => constructor.GetParameters() is [var only] && only.ParameterType == layout.Type;

        ValueMember? MemberOf(ParameterInfo parameter) => Array.Find(
            layout.Members,
            member => member.Info.GetCustomAttribute<KeyAttribute>()?.IntKey is { } position
                ? position == parameter.Position
                : member.Info.Name.Equals(parameter.Name, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>
    /// Whether the source generator of MessagePack-CSharp 3 wrote a formatter. It marks none of them, but nests them in the resolver that an attribute of the
    /// assembly names. A formatter that accesses private members is nested in its own type instead.
    /// </summary>
    private static bool IsSourceGenerated(Type formatter, Type type)
    {
        var resolvers = formatter.Assembly.CustomAttributes
            .Where(static attribute => attribute.AttributeType.FullName is "MessagePack.Internal.GeneratedAssemblyMessagePackResolverAttribute")
            .Select(static attribute => attribute.ConstructorArguments[0].Value).ToArray();
        for (var outer = formatter.DeclaringType; outer is not null; outer = outer.DeclaringType)
        {
            if (resolvers.Contains(outer))
            {
                return true;
            }
        }

        return resolvers.Length > 0
            && formatter.DeclaringType == (type.IsGenericType ? type.GetGenericTypeDefinition() : type)
            && formatter.Name.Split('`')[0] == $"{type.Name.Split('`')[0]}Formatter"
            && type.IsDefined(typeof(MessagePackObjectAttribute), inherit: false)
            && !type.IsDefined(typeof(MessagePackFormatterAttribute), inherit: false);
    }

    private static bool HasKey(MemberInfo member, bool usesNamesAsKeys)
    {
        if (member.IsDefined(typeof(KeyAttribute)))
        {
            return true;
        }

        var isPublic = member is PropertyInfo { GetMethod.IsPublic: true } or FieldInfo { IsPublic: true };
        return usesNamesAsKeys && isPublic && !member.IsDefined(typeof(IgnoreMemberAttribute));
    }

    /// <summary>
    /// Whether a constructor may set a member. MessagePack-CSharp matches a parameter to a member by name, or by comparing its position with the member's
    /// integer key.
    /// </summary>
    private static bool IsSetByConstructor(Type type, MemberInfo member) => type.GetConstructors().SelectMany(static constructor =>
        constructor.GetParameters()).Any(parameter =>
        string.Equals(parameter.Name, member.Name, StringComparison.OrdinalIgnoreCase)
            || parameter.Position == member.GetCustomAttribute<KeyAttribute>()?.IntKey);
}
