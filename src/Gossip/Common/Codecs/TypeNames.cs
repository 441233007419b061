using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Gossip.Codecs;

/// <summary>The names of types, and the numbers that travel in their place. Both are part of the formats of messages and stored values.</summary>
internal static class TypeNames
{
    /// <summary>The lowest number of a name. From here on, each takes five bytes as a varint.</summary>
    public const int FirstNumber = 1 << 28;

    /// <summary>Gets the name of a message's type, which is the same for a value type and its nullable form.</summary>
    public static string Of(Type type) => Of(type, keepsNullable: false);

    /// <summary>Gets a name from which the type can be built again.</summary>
    public static string OfClass(Type type) => Of(type, keepsNullable: true);

    /// <summary>Gets a name as C# writes it, without namespaces.</summary>
    public static string InSource(Type type) => type switch
    {
        { IsArray: true } => $"{InSource(type.GetElementType()!)}[]",
        { IsConstructedGenericType: true } => $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(InSource))}>",
        _ => type.Name,
    };

    public static int NumberOf(string name)
    {
        var hash = BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(name)));
        return FirstNumber + (int)(hash % (int.MaxValue - FirstNumber + 1));
    }

    private static string Of(Type type, bool keepsNullable)
    {
        if (type.IsArray)
        {
            return $"{Of(type.GetElementType()!, keepsNullable)}[{new string(',', type.GetArrayRank() - 1)}]";
        }

        if (!keepsNullable && Nullable.GetUnderlyingType(type) is { } underlying)
        {
            return Of(underlying);
        }

        if (type.IsConstructedGenericType)
        {
            return $"{Of(type.GetGenericTypeDefinition())}[{string.Join(',', type.GenericTypeArguments.Select(argument => Of(argument, keepsNullable)))}]";
        }

        var attribute = type.CustomAttributes.FirstOrDefault(static found => found.AttributeType.FullName is "Orleans.AliasAttribute");
        return attribute?.ConstructorArguments is [{ Value: string alias }] ? alias : type.FullName!;
    }
}
