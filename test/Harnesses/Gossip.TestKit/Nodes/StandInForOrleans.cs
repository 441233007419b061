using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Tests.Messaging;

/// <summary>Makes a node write its values in two forms, as a silo does.</summary>
internal sealed class StandInForOrleans : IMessageCodec
{
    public PayloadKind Kind => PayloadKind.Orleans;

    public string Name => nameof(StandInForOrleans);

    public void Encode<T>(IBufferWriter<byte> output, T value, JsonTypeInfo<T>? contract) => output.Write(JsonSerializer.SerializeToUtf8Bytes(value));

    public T Decode<T>(ReadOnlyMemory<byte> encoded, JsonTypeInfo<T>? contract) => JsonSerializer.Deserialize<T>(encoded.Span)!;
}
