using System.Text.Json.Serialization.Metadata;
using Gossip.Primitives;

namespace Gossip.Codecs;

/// <summary>
/// Converts a type with <c>[JsonDerivedType]</c> attributes. A derived object is written as a map whose first entry is its type discriminator, under the same
/// key as in JSON.
/// </summary>
internal sealed class PolymorphicConverter : MessagePackConverter
{
    private readonly string _discriminatorKey;
    private readonly ObjectConverter _base;
    private readonly Dictionary<Type, ObjectConverter> _byType = [];
    private readonly Dictionary<object, ObjectConverter> _byDiscriminator = [];

    public PolymorphicConverter(JsonTypeInfo info, MessagePackContracts contracts)
    {
        Type = info.Type;
        _discriminatorKey = info.PolymorphismOptions!.TypeDiscriminatorPropertyName;
        _base = new ObjectConverter(info, contracts);
        foreach (var derived in info.PolymorphismOptions.DerivedTypes)
        {
            var discriminator = derived.TypeDiscriminator
                ?? throw MessagePackContracts.Unsupported(Type, $"[JsonDerivedType(typeof({derived.DerivedType.Name}))] has no type discriminator");
            var converter = new ObjectConverter(contracts.ContractOf(derived.DerivedType), contracts, (_discriminatorKey, discriminator));
            _byType.Add(derived.DerivedType, converter);
            _byDiscriminator.Add(discriminator, converter);
        }
    }

    internal override Type Type { get; }

    internal override void WriteObject(ref MessagePackWriter writer, object value) =>
        _byType.GetValueOrDefault(value.GetType(), _base).WriteObject(ref writer, value);

    internal override object ReadObject(ref MessagePackReader reader)
    {
        var peekReader = reader;
        for (var left = peekReader.ReadMapHeader(); left > 0; left--)
        {
            if (peekReader.NextType != MessagePackType.String)
            {
                peekReader.Skip(); // a key that is not text
            }
            else if (peekReader.ReadString() == _discriminatorKey)
            {
                object discriminator = peekReader.NextType == MessagePackType.Integer ? peekReader.ReadInteger<int>() : peekReader.ReadString();
                var converter = _byDiscriminator.GetValueOrDefault(discriminator)
                    ?? throw peekReader.Error($"'{UntrustedText.Clean($"{discriminator}")}' is not a derived type that {Type} declares");
                return converter.ReadObject(ref reader);
            }

            peekReader.Skip();
        }

        return _base.ReadObject(ref reader);
    }
}
