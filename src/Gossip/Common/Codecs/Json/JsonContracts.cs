using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Codecs;

/// <inheritdoc/>
/// <param name="first">A contract with those options. If the user has created it by hand, the options do not have it.</param>
internal sealed class JsonContracts(JsonTypeInfo first) : CodecContracts
{
    public override string CodecName => nameof(JsonCodec);

    public override JsonTypeInfo ContractOf(Type type) => type == first.Type ? first : first.Options.GetTypeInfo(type);

    public override ConverterKind ConverterKindOf(Type type) => ContractOf(type) switch
    {
        _ when type == typeof(object) => ConverterKind.Untyped,
        { Kind: JsonTypeInfoKind.None } info when TypeOrigin.IsLibrary(info.Converter.GetType()) && (type.IsEnum || Scalars.Find(type) is not null) =>
            ConverterKind.Scalar,
        var info => ConverterKindOf(info),
    };

    public override object? Read(Type type, ReadOnlyMemory<byte> encoded, EncodingOptions options) =>
        JsonSerializer.Deserialize(encoded.Span, ContractOf(type));

    public override void ReadEmpty(JsonTypeInfo collection) =>
        JsonSerializer.Deserialize(collection.Kind == JsonTypeInfoKind.Dictionary ? "{}"u8 : "[]"u8, collection);

    public override bool MayHaveChangedText(ReadOnlySpan<byte> written) => written.IndexOf(@"\uFFFD"u8) >= 0;
}
