using System.Buffers;
using System.Collections.Frozen;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gossip.Codecs;
using Gossip.Primitives;
using MessagePack;

namespace Gossip;

/// <summary>
/// Writes objects as MessagePack, a compact format with libraries for many languages. A type with MessagePack-CSharp attributes, such as
/// <c>[MessagePackObject]</c>, is written as that library writes it. Any other object is written as a map keyed by property name. Thread-safe.
/// </summary>
/// <remarks>
/// An object's members come from its JSON contract (<see cref="JsonTypeInfo"/>). One source-generated context therefore serves both JSON and MessagePack, even
/// with trimming and native AOT. Each map key is the property's name, or the name in its <c>JsonPropertyName</c> attribute. A JSON naming policy has no effect.
/// </remarks>
public sealed class MessagePackCodec : IMessageCodec, IContractCodec
{
    private readonly FrozenDictionary<Type, MessagePackConverter> _customConverters;
    private readonly MessagePackSerializerOptions? _serializerOptions;
    private readonly ConditionalWeakTable<JsonSerializerOptions, MessagePackContracts> _contracts = [];
    private readonly ConditionalWeakTable<JsonTypeInfo, MessagePackSlot> _roots = [];
    private readonly MessagePackContracts _withoutContract;
    private readonly int _maxDepth;

    /// <summary>Creates a codec with converters of your own. They take precedence over the built-in ones.</summary>
    /// <param name="converters">The converters, one for each type.</param>
    /// <param name="maxDepth">The largest depth of nested objects, at least 1. It limits both reading and writing. Default: 64.</param>
    /// <exception cref="ArgumentException">Two converters are for the same type.</exception>
    public MessagePackCodec(IEnumerable<MessagePackConverter> converters, int maxDepth = MessagePackWriter.DefaultMaxDepth)
    {
        ArgumentNullException.ThrowIfNull(converters);
        ArgumentOutOfRangeException.ThrowIfLessThan(maxDepth, 1);
        Dictionary<Type, MessagePackConverter> customConverters = [];
        foreach (var converter in converters)
        {
            if (!customConverters.TryAdd(converter.Type, converter))
            {
                throw new ArgumentException($"There are two converters for {converter.Type}. Remove one of them.", nameof(converters));
            }
        }

        _customConverters = customConverters.ToFrozenDictionary();
        _maxDepth = maxDepth;
        _withoutContract = new MessagePackContracts(null, _customConverters, null, maxDepth);
    }

    /// <summary>
    /// Creates a codec with MessagePack-CSharp options. Types that the options' resolver supports are written by its formatters. Other types are written as the
    /// default codec writes them. If <see cref="MessagePackSerializerOptions.Security"/> has its default value, <see cref="MessagePackSecurity.UntrustedData"/>
    /// is used instead, because payloads come from the network.
    /// </summary>
    /// <param name="options">The options, which must be the same on all nodes.</param>
    [RequiresUnreferencedCode("MessagePack resolvers use reflection. Use the constructor with converters when trimming.")]
    [RequiresDynamicCode("MessagePack resolvers generate code at run time. Use the constructor with converters for native AOT.")]
    public MessagePackCodec(MessagePackSerializerOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        _customConverters = FrozenDictionary<Type, MessagePackConverter>.Empty;
        _serializerOptions = options;
        _maxDepth = UntrustedPayloads.GetSecurity(options, MessagePackWriter.DefaultMaxDepth).MaximumObjectGraphDepth;
        _withoutContract = new MessagePackContracts(null, _customConverters, options, _maxDepth);
    }

    /// <summary>Gets the default codec, which has no custom converters or options.</summary>
    public static MessagePackCodec Default { get; } = new([]);

    /// <inheritdoc/>
    public PayloadKind Kind => PayloadKind.MessagePack;

    /// <inheritdoc/>
    public string Name => "messagepack";

    /// <inheritdoc/>
    public void Check<T>(JsonTypeInfo<T>? contract) => GetContracts(contract).ThrowIfRefused(typeof(T));

    /// <inheritdoc/>
    public void Encode<T>(IBufferWriter<byte> output, T value, JsonTypeInfo<T>? contract) => RoundTripValidator.Encode(this, output, value, contract);

    /// <inheritdoc/>
    public T Decode<T>(ReadOnlyMemory<byte> encoded, JsonTypeInfo<T>? contract) => ((IContractCodec)this).Read(encoded, contract, EncodingOptions.None);

    CodecContracts IContractCodec.ContractsOf(JsonTypeInfo? root) => GetContracts(root);

    T IContractCodec.Read<T>(ReadOnlyMemory<byte> encoded, JsonTypeInfo<T>? contract, EncodingOptions options) =>
        GetRootSlot(contract).ReadPayload<T>(encoded, options);

    void IContractCodec.Write<T>(IBufferWriter<byte> output, T value, JsonTypeInfo<T>? contract, EncodingOptions options)
    {
        try
        {
            // The first condition lets the trimmer and the native compiler remove MessagePackSerializer, which they would otherwise warn about.
            if (!FormatterSupport.IsAvailable || _serializerOptions is null)
            {
                var root = GetRootSlot(contract);
                var writer = new MessagePackWriter(output, _maxDepth) { Options = options };
                root.Write(ref writer, value);
                writer.Flush();
            }
            else
            {
                MessagePackSerializer.Serialize(output, value, GetContracts(contract).SerializerOptions);
            }
        }
        catch (Exception e) when (e is not PayloadException)
        {
            throw CannotWrite<T>(e);
        }
    }

    /// <summary>Writes an object. The contract of its type is created by reflection.</summary>
    /// <typeparam name="T">The type of the object.</typeparam>
    /// <param name="value">The object.</param>
    /// <returns>The object as MessagePack.</returns>
    /// <exception cref="PayloadException">The object cannot be written as MessagePack, for example because it contains a circular reference.</exception>
    [RequiresUnreferencedCode("Finds the contract of T by reflection. Use Encode with a JsonTypeInfo<T> when trimming.")]
    [RequiresDynamicCode("Finds the contract of T by reflection. Use Encode with a JsonTypeInfo<T> for native AOT.")]
    public byte[] Serialize<T>(T value)
    {
        var output = new ArrayBufferWriter<byte>();
        Encode(output, value, PayloadContracts.Reflect<T>());
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Reads an object. The contract of its type is created by reflection.</summary>
    /// <typeparam name="T">The type of the object.</typeparam>
    /// <param name="encoded">The object as MessagePack.</param>
    /// <returns>The object, never null.</returns>
    /// <exception cref="PayloadException">The bytes are nil, not valid MessagePack, or not an object of the type.</exception>
    [RequiresUnreferencedCode("Finds the contract of T by reflection. Use Decode with a JsonTypeInfo<T> when trimming.")]
    [RequiresDynamicCode("Finds the contract of T by reflection. Use Decode with a JsonTypeInfo<T> for native AOT.")]
    public T Deserialize<T>(ReadOnlyMemory<byte> encoded) => Decode(encoded, PayloadContracts.Reflect<T>());

    /// <summary>Writes a value without a declared type. See <see cref="UntypedValueConverter"/>.</summary>
    internal static byte[] EncodePlain(object? value)
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(output);
        UntypedValueConverter.Write(ref writer, value);
        writer.Flush();
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Reads a value without a declared type.</summary>
    internal static object? DecodePlain(ReadOnlyMemory<byte> encoded)
    {
        var reader = new MessagePackReader(new MessagePack.MessagePackReader(encoded), MessagePackWriter.DefaultMaxDepth);
        try
        {
            UntrustedPayloads.CheckMemory(reader.Inner, encoded.Length);
            var value = UntypedValueConverter.Read(ref reader);
            return reader.End ? value : throw new PayloadException($"The payload has more bytes after its value, which ends at byte {reader.Position}.");
        }
        catch (Exception e) when (e is not PayloadException)
        {
            throw new PayloadException($"The payload is not valid MessagePack: {UntrustedText.Clean(e.Message)}", UntrustedText.SafeOrNull(e));
        }
    }

    private static PayloadException CannotWrite<T>(Exception error) => error.GetBaseException() as PayloadException
        ?? new PayloadException(
            $"{typeof(T)} could not be written as MessagePack: {error.GetBaseException().Message} "
            + "For a type of another library, register a contract that has a JSON converter for it, with JsonCodec.Default.", error);

    private MessagePackContracts GetContracts(JsonTypeInfo? contract) => contract is null
        ? _withoutContract
        : _contracts.GetOrAdd(
            contract.Options, static (options, codec) => new(options, codec._customConverters, codec._serializerOptions, codec._maxDepth), this);

    private MessagePackSlot GetRootSlot<T>(JsonTypeInfo<T>? contract) => contract is null
        ? _withoutContract.GetRootSlot(typeof(T))
        : _roots.GetOrAdd(contract, static (found, codec) => codec.GetContracts(found).GetRootSlot(typeof(T)), this);
}
