using System.Buffers;
using System.Text.Json.Serialization.Metadata;
using Gossip;

namespace Orleans.Clustering.Gossip;

/// <summary>Lets grains take and return a payload, without reading it.</summary>
[RegisterConverter]
internal sealed class PayloadConverter : IConverter<MessagePayload, PayloadData>
{
    public MessagePayload ConvertFromSurrogate(in PayloadData surrogate)
    {
        var payload = (surrogate.AllForms is { } forms ? MessageHostLink.Unpack(forms) : MessagePayload.From(surrogate.Encoded, new Verbatim(surrogate.Kind)))
            .WithReplyHeaders(surrogate.ReplyHeaders);
        return surrogate.ReplyType is { } type ? payload.WithReplyType(type) : payload;
    }

    public PayloadData ConvertToSurrogate(in MessagePayload value) => new(
        value.Kind,
        value.Encoded.ToArray(),
        value.ReplyType,
        value.ReplyHeaders.Count == 0 ? null : new(value.ReplyHeaders, StringComparer.Ordinal),
        MessageHostLink.Pack(value));

    private sealed class Verbatim(PayloadKind kind) : IMessageCodec
    {
        public PayloadKind Kind => kind;

        public string Name => nameof(Verbatim);

        public void Encode<T>(IBufferWriter<byte> output, T value, JsonTypeInfo<T>? contract) => output.Write(value as byte[]);

        public T Decode<T>(ReadOnlyMemory<byte> encoded, JsonTypeInfo<T>? contract) => throw new NotSupportedException();
    }
}

[GenerateSerializer, Immutable, Alias("gossip.MessagePayload")]
internal record struct PayloadData(PayloadKind Kind, byte[] Encoded, int? ReplyType, Dictionary<string, string>? ReplyHeaders, byte[]? AllForms);
