using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using MessagePack;

namespace Gossip.Codecs;

/// <summary>
/// Inspects types with MessagePack-CSharp attributes for data that the generated formatters would silently lose: private members and derived types.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Looks only for members that the formatters find by reflection, too.")]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "As above.")]
internal static class AnnotatedType
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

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
    /// <exception cref="PayloadException">A member can be written but not read back.</exception>
    public static bool NeedsPrivateAccess(Type type)
    {
        var usesNamesAsKeys = type.GetCustomAttribute<MessagePackObjectAttribute>()?.KeyAsPropertyName == true;
        var needsPrivateAccess = false;
        for (var declaring = type; declaring is not null; declaring = declaring.BaseType)
        {
            foreach (var member in declaring.GetMembers(Declared).Where(member => HasKey(member, usesNamesAsKeys) && !IsSetByConstructor(type, member)))
            {
                needsPrivateAccess |= member switch
                {
                    FieldInfo { IsInitOnly: true } => throw CreateNoSetterException(member),
                    FieldInfo field => !field.IsPublic,
                    PropertyInfo { SetMethod: { } setter } => !setter.IsPublic,
                    PropertyInfo { GetMethod: { } getter } when LostField.ReturnsField(getter) => throw CreateNoSetterException(member),
                    _ => false,
                };
            }
        }

        return needsPrivateAccess;
    }

    /// <summary>
    /// Gets the runtime types that the generated formatter of a declared type writes without losing members. Returns null for a sealed type, which has no
    /// derived types to check.
    /// </summary>
    public static Type[]? GetLosslessTypes(Type type)
    {
        if (type.IsSealed)
        {
            return null;
        }

        var subTypes = type.GetCustomAttributes<UnionAttribute>().Select(static union => union.SubType).ToArray();
        return subTypes.Length > 0 ? subTypes : [type];
    }

    /// <summary>Creates the exception for an object whose type is not among those that <see cref="GetLosslessTypes"/> returns.</summary>
    public static PayloadException CreateDerivedTypeException(Type declared, Type actual)
    {
        var nextKey = declared.GetCustomAttributes<UnionAttribute>().Select(static union => union.Key + 1).DefaultIfEmpty().Max();
        return new PayloadException(
            $"{actual} is sent as its base type {declared}, and would lose its members. Add [Union({nextKey}, typeof({actual.Name}))] to {declared.Name}, "
            + $"which must be abstract. Alternatively, register {actual.Name} and send the object as that type.");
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

    private static PayloadException CreateNoSetterException(MemberInfo member) =>
        new($"the receiver cannot set {member.Name}. Add a setter to it, or a public constructor with a parameter for it");
}
