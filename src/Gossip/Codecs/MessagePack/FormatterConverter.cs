using System.Runtime.CompilerServices;
using MessagePack;
using MessagePack.Formatters;

namespace Gossip.Codecs;

/// <summary>Uses a formatter of the library MessagePack as a converter.</summary>
/// <param name="formatter">The formatter.</param>
/// <param name="options">Its options.</param>
/// <param name="byName">
/// Reads maps for a type that the library writes as an array, because version 0.1 writes all types as maps. Null for other types.
/// </param>
/// <param name="whole">The runtime types that the formatter writes without losing members. Null to accept all types.</param>
internal sealed class FormatterConverter<T>(IMessagePackFormatter<T> formatter, MessagePackSerializerOptions options, Lazy<MessagePackConverter>? byName, Type[]? whole)
    : MessagePackConverter<T>
{
    public override void Write(ref MessagePackWriter writer, T value)
    {
        if (whole is not null && Array.IndexOf(whole, value!.GetType()) < 0)
        {
            throw AnnotatedType.Unknown(typeof(T), value.GetType());
        }

        formatter.Serialize(ref writer.Inner, value, options);
    }

    public override T Read(ref MessagePackReader reader) =>
        byName is not null && reader.NextType == MessagePackType.Map ? (T)byName.Value.ReadObject(ref reader) : formatter.Deserialize(ref reader.Inner, options);
}

/// <summary>Uses a converter as a formatter of the library, which finds it through <see cref="MessagePackContracts"/>.</summary>
internal sealed class ContractFormatter<T>(MessagePackSlot slot, int maxDepth) : IMessagePackFormatter<T>
{
    public void Serialize(ref MessagePack.MessagePackWriter writer, T value, MessagePackSerializerOptions options)
    {
        RuntimeHelpers.EnsureSufficientExecutionStack(); // the library does not limit the depth when it writes
        var ours = new MessagePackWriter(writer, maxDepth);
        slot.Write(ref ours, value);
        writer = ours.Inner;
    }

    public T Deserialize(ref MessagePack.MessagePackReader reader, MessagePackSerializerOptions options)
    {
        if (reader.Consumed == 0)
        {
            UntrustedPayloads.CheckMemory(reader, reader.Sequence.Length);
        }

        var ours = new MessagePackReader(reader, maxDepth);
        var value = slot.Read<T>(ref ours);
        reader = ours.Inner;
        return value!;
    }
}
