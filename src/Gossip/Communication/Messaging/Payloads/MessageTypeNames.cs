using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Gossip.Codecs;

namespace Gossip.Messaging;

/// <summary>
/// The names of message types. Only a name's hash travels, as a number above all that can be registered. So a name costs what a number costs, and cannot
/// load a type. The rules for names and for their numbers are part of the wire format.
/// </summary>
internal static class MessageTypeNames
{
    public const int First = TypeNames.FirstNumber;

    /// <summary>The reserved number that a named message has in the field for chosen numbers.</summary>
    public const int Placeholder = 63;

    /// <summary>The most names that a value carries for its type and its bases.</summary>
    public const int MaxOfValue = 64;

    /// <summary>The names that this process has used, for errors and logs. No other node can add to them.</summary>
    private static readonly ConcurrentDictionary<int, string> Known = new();

    /// <summary>Gets the <see cref="PayloadBundle.Names"/> of a value. Bases of the framework, such as IEquatable, select no handler.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A trimmed program sends only the names of the interfaces that it uses.")]
    public static byte[] OfValue(Type own, Type declared)
    {
        List<Type> bases = [];
        for (var type = own.BaseType; type is not null; type = type.BaseType)
        {
            bases.Add(type);
        }

        var interfaces = own.GetInterfaces();
        var mostSpecificFirst = interfaces.OrderBy(type => interfaces.Count(type.IsAssignableFrom)).ThenBy(TypeNames.Of, StringComparer.Ordinal);
        bases.AddRange(mostSpecificFirst);
        Type[] all = [.. bases.Where(SelectsHandlers).Take(MaxOfValue - 2).Prepend(own).Append(declared).Distinct()];
        var names = new byte[all.Length == 1 ? 0 : all.Length * sizeof(int)];
        for (var i = 0; i < names.Length; i += sizeof(int))
        {
            BinaryPrimitives.WriteInt32LittleEndian(names.AsSpan(i), NumberOf(all[i / sizeof(int)]));
        }

        return names;
    }

    public static int NumberOf<T>() => Named<T>.Number;

    public static int NumberOf(Type type) => NumberOf(TypeNames.Of(type));

    public static int NumberOf(string name)
    {
        var number = TypeNames.NumberOf(name);
        return Known.GetOrAdd(number, name) is var known && known == name
            ? number
            : throw new MessageTypeException($"The message types '{known}' and '{name}' have the same hash. Give one of them another name or a number.");
    }

    /// <summary>Gets the two fields of a type: one for a chosen number, and one for the number of a name.</summary>
    public static (int Number, int Name) Split(int type) => type < First ? (type, 0) : (Placeholder, type);

    /// <summary>
    /// Gets the one text by which logs, metrics, spans and results show a type: its name if this process knows one, and otherwise its number.
    /// </summary>
    public static string Describe(int type) => type switch
    {
        MessageTypeNumber.Publication or MessageTypeNumber.Unregistered => "gossip.publication",
        119 => "gossip.silo-order",
        MessageTypeNumber.CacheStatus => "gossip.cache-status",
        121 => "gossip.signalr",
        122 => "gossip.service-urls",
        123 => "gossip.notification",
        124 => "gossip.signalr-group",
        MessageTypeNumber.CacheCall or 126 => "gossip.cache",
        _ => Known.TryGetValue(type, out var name) ? name : type.ToString(CultureInfo.InvariantCulture),
    };

    private static bool SelectsHandlers(Type type)
    {
        var namesReply = type.IsGenericType && type.GetGenericTypeDefinition() == typeof(IGossipRequest<>);
        return !namesReply && !TypeOrigin.IsOfFramework(type);
    }

    private static class Named<T>
    {
        public static int Number => field != 0 ? field : field = NumberOf(TypeNames.Of(typeof(T)));
    }
}
