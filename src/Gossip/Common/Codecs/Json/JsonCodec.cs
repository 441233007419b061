using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gossip.Codecs;
using Gossip.Primitives;

namespace Gossip;

/// <summary>Writes objects as JSON, using the contract (<see cref="JsonTypeInfo{T}"/>) that their type was registered with.</summary>
public sealed class JsonCodec : IMessageCodec, IContractCodec
{
    private readonly ConditionalWeakTable<JsonSerializerOptions, JsonContracts> _contracts = [];

    private JsonCodec()
    {
    }

    /// <summary>Gets the codec.</summary>
    public static JsonCodec Default { get; } = new();

    /// <inheritdoc/>
    public PayloadKind Kind => PayloadKind.Json;

    /// <inheritdoc/>
    public string Name => "json";

    /// <inheritdoc/>
    public void Check<T>(JsonTypeInfo<T>? contract) => ContractsOf(GetRequiredContract(contract)).ThrowIfRefused(typeof(T));

    /// <inheritdoc/>
    public void Encode<T>(IBufferWriter<byte> output, T value, JsonTypeInfo<T>? contract) =>
        RoundTripValidator.Encode(this, output, value, GetRequiredContract(contract));

    CodecContracts IContractCodec.ContractsOf(JsonTypeInfo? root) => ContractsOf(root ?? throw new PayloadException(PayloadContracts.NeedsReflection));

    T IContractCodec.Read<T>(ReadOnlyMemory<byte> encoded, JsonTypeInfo<T>? contract, EncodingOptions options) => Decode(encoded, contract);

    void IContractCodec.Write<T>(IBufferWriter<byte> output, T value, JsonTypeInfo<T>? contract, EncodingOptions options)
    {
        try
        {
            using var writer = new Utf8JsonWriter(output);
            JsonSerializer.Serialize(writer, value, GetRequiredContract(contract));
        }
        catch (Exception e) when (e is not PayloadException)
        {
            throw new PayloadException($"{typeof(T)} could not be written as JSON: {e.Message}", e);
        }
    }

    /// <inheritdoc/>
    public T Decode<T>(ReadOnlyMemory<byte> encoded, JsonTypeInfo<T>? contract)
    {
        try
        {
            return JsonSerializer.Deserialize(encoded.Span, GetRequiredContract(contract))
                ?? throw new PayloadException($"The payload is null instead of {typeof(T)}.");
        }
        catch (Exception e) when (e is not PayloadException)
        {
            throw new PayloadException($"The payload does not fit {typeof(T)}: {UntrustedText.Clean(e.Message)}", UntrustedText.SafeOrNull(e));
        }
    }

    private JsonContracts ContractsOf(JsonTypeInfo root) => _contracts.GetOrAdd(root.Options, static (_, root) => new(root), root);

    private static JsonTypeInfo<T> GetRequiredContract<T>(JsonTypeInfo<T>? contract) => PayloadContracts.Complete(contract
        ?? throw new PayloadException($"{typeof(T)} has no contract. Register it with a JsonTypeInfo<{typeof(T).Name}>."));
}
