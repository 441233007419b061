using System.Buffers;
using System.Buffers.Binary;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Messaging;

/// <summary>
/// Puts the number of the type's name before Orleans' format, as four bytes in little-endian order. That format numbers its members, so a publication or a
/// stored value that is read as another type would give wrong values without an error. The number is 0 for a derived object, whose type Orleans writes.
/// </summary>
internal sealed class TypeCheckingCodec(IMessageCodec orleans) : IMessageCodec
{
    public PayloadKind Kind => orleans.Kind;

    public string Name => orleans.Name;

    public void Encode<T>(IBufferWriter<byte> output, T value, JsonTypeInfo<T>? contract)
    {
        BinaryPrimitives.WriteInt32LittleEndian(output.GetSpan(sizeof(int)), typeof(T).IsValueType || value?.GetType() == typeof(T) ? Named<T>.Number : 0);
        output.Advance(sizeof(int));
        orleans.Encode(output, value, contract);
    }

    public T Decode<T>(ReadOnlyMemory<byte> encoded, JsonTypeInfo<T>? contract) =>
        BinaryPrimitives.TryReadInt32LittleEndian(encoded.Span, out var written) && (written == 0 || written == Named<T>.Number)
            ? orleans.Decode(encoded[sizeof(int)..], contract)
            : throw new PayloadException(
                $"The payload was written as type {MessageTypeNames.Describe(written)}, and cannot be read as {typeof(T)}. "
                + "If that type was renamed, give it its former full name with [Alias].");

    private static class Named<T>
    {
        public static int Number => field != 0 ? field : field = MessageTypeNames.NumberOf(MessageTypeNames.Of(typeof(T)));
    }
}
