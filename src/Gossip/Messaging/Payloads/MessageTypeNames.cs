using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// The names of message types. Only a name's hash travels, as a number above all that can be registered. So a name costs what a number costs, and cannot
/// load a type. The rules for names and for their numbers are part of the wire format.
/// </summary>
internal static class MessageTypeNames
{
    /// <summary>The lowest number of a name. From here on, each takes five bytes as a varint.</summary>
    public const int First = 1 << 28;

    /// <summary>The reserved number that a named message shows to earlier versions, which then answer that they have no handler.</summary>
    public const int Placeholder = 63;

    /// <summary>The names that this process has used, for errors and logs. No other node can add to them.</summary>
    private static readonly ConcurrentDictionary<int, string> Known = new();

    public static string Of(Type type) =>
        type.IsArray ? $"{Of(type.GetElementType()!)}[{new string(',', type.GetArrayRank() - 1)}]"
        : Nullable.GetUnderlyingType(type) is { } underlying ? Of(underlying)
        : type.IsConstructedGenericType ? $"{Of(type.GetGenericTypeDefinition())}[{string.Join(',', type.GenericTypeArguments.Select(Of))}]"
        : type.CustomAttributes.FirstOrDefault(static found => found.AttributeType.FullName is "Orleans.AliasAttribute")?.ConstructorArguments
            is [{ Value: string alias }] ? alias
        : type.FullName!;

    public static int NumberOf(string name)
    {
        var hash = BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(name)));
        var number = First + (int)(hash % (int.MaxValue - First + 1));
        return Known.GetOrAdd(number, name) is var known && known == name
            ? number
            : throw new MessageTypeException($"The message types '{known}' and '{name}' have the same hash. Give one of them another name or a number.");
    }

    /// <summary>Writes a chosen number into one field, or the number of a name into another, which earlier versions skip.</summary>
    public static void Write(ref WireWriter writer, int typeField, int nameField, int type)
    {
        writer.Number(typeField, type < First ? type : Placeholder);
        writer.Number(nameField, type < First ? 0 : type);
    }

    /// <summary>Gets the name of a type if this process knows it, and otherwise its number.</summary>
    public static string Describe(int type) => Known.TryGetValue(type, out var name) ? name : type.ToString(CultureInfo.InvariantCulture);
}
