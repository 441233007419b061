using System.Runtime.CompilerServices;
using MessagePack;
using MessagePack.Formatters;

namespace Gossip.Codecs;

/// <summary>Adapts a MessagePack-CSharp formatter to this codec's converter API.</summary>
/// <param name="formatter">The formatter.</param>
/// <param name="options">The options to pass to the formatter.</param>
/// <param name="mapFallback">
/// A fallback converter that reads an object from a map of property names, because nodes of version 0.1 write all objects as maps. Null unless the formatter
/// writes the type as an array.
/// </param>
/// <param name="losslessTypes">The runtime types that the formatter writes without losing members. Null to accept all types.</param>
internal sealed class FormatterConverter<T>(
    IMessagePackFormatter<T> formatter, MessagePackSerializerOptions options, Lazy<MessagePackConverter>? mapFallback, Type[]? losslessTypes)
    : MessagePackConverter<T>
{
    public override void Write(ref MessagePackWriter writer, T value)
    {
        if (losslessTypes is not null && Array.IndexOf(losslessTypes, value!.GetType()) < 0)
        {
            throw AnnotatedType.CreateDerivedTypeException(typeof(T), value.GetType());
        }

        formatter.Serialize(ref writer.Inner, value, options);
    }

    public override T Read(ref MessagePackReader reader) =>
        mapFallback is not null && reader.NextType == MessagePackType.Map
            ? (T)mapFallback.Value.ReadObject(ref reader)
            : formatter.Deserialize(ref reader.Inner, options);
}

/// <summary>
/// Adapts one of this codec's converters to a MessagePack-CSharp formatter. MessagePack-CSharp finds the adapter through its resolver,
/// <see cref="MessagePackContracts"/>.
/// </summary>
internal sealed class ContractFormatter<T>(MessagePackSlot slot, int maxDepth) : IMessagePackFormatter<T>
{
    public void Serialize(ref MessagePack.MessagePackWriter writer, T value, MessagePackSerializerOptions options)
    {
        RuntimeHelpers.EnsureSufficientExecutionStack(); // MessagePack-CSharp does not limit the depth when it writes
        var wrapper = new MessagePackWriter(writer, maxDepth);
        slot.Write(ref wrapper, value);
        writer = wrapper.Inner;
    }

    public T Deserialize(ref MessagePack.MessagePackReader reader, MessagePackSerializerOptions options)
    {
        if (reader.Consumed == 0)
        {
            UntrustedPayloads.CheckMemory(reader, reader.Sequence.Length);
        }

        var wrapper = new MessagePackReader(reader, maxDepth);
        var value = slot.Read<T>(ref wrapper);
        reader = wrapper.Inner;
        return value!;
    }
}
