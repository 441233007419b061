using System.Buffers;

namespace Gossip.Codecs;

/// <summary>
/// The first member of the first object in a stored value: the name of its class, as <c>$type</c> in Orleans' JSON storage. With it, a reader keeps a derived
/// object whole, and refuses an unrelated type. All objects of one collection have the same class, unless their base lists its derived types.
/// </summary>
/// <param name="Declared">The converter of the type that the reader has asked for.</param>
/// <param name="Actual">The converter of the class, which is derived from that type.</param>
/// <param name="Depth">The depth of the objects of that class in the value.</param>
internal sealed record StoredClass(MessagePackConverter Declared, MessagePackConverter Actual, int Depth)
{
    /// <summary>The name <c>$class</c>, with a longer header than any writer chooses, so that no key of a user's dictionary equals it.</summary>
    public static ReadOnlySpan<byte> Key => [MessagePack.MessagePackCode.Str8, 6, (byte)'$', (byte)'c', (byte)'l', (byte)'a', (byte)'s', (byte)'s'];

    /// <summary>Gets the key and the value of the member.</summary>
    public static byte[] Encode(Type type)
    {
        var encoded = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(encoded);
        writer.WriteRaw(Key);
        writer.WriteString(TypeNames.OfClass(type));
        writer.Flush();
        return encoded.WrittenSpan.ToArray();
    }
}
