using System.Runtime.CompilerServices;
using MessagePack;
using MessagePack.Formatters;

namespace Gossip.Codecs;

/// <summary>Adapts a MessagePack-CSharp formatter to this codec's converter API.</summary>
/// <param name="formatter">The formatter.</param>
/// <param name="contracts">Has the options for the formatter.</param>
/// <param name="treatment">Whether the library or the application has written the formatter.</param>
/// <param name="writesArray">Whether the type has integer keys. A map is then a value from before it had its attributes.</param>
internal sealed class FormatterConverter<T>(IMessagePackFormatter<T> formatter, MessagePackContracts contracts, ConverterKind treatment, bool writesArray)
    : MessagePackConverter<T>
{
    internal override ConverterKind ConverterKind => treatment;

    private ObjectConverter ByName => field ??= new(contracts.ContractOf(typeof(T)), contracts);

    public override void Write(ref MessagePackWriter writer, T value) => formatter.Serialize(ref writer.Inner, value, contracts.SerializerOptions);

    public override T Read(ref MessagePackReader reader) =>
        writesArray && reader.NextType == MessagePackType.Map
            ? (T)ByName.ReadObject(ref reader)
            : formatter.Deserialize(ref reader.Inner, contracts.SerializerOptions);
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
