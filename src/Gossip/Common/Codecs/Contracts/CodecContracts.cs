using System.Collections.Concurrent;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Codecs;

/// <summary>What a codec does with the types of one set of JSON options. Thread-safe.</summary>
internal abstract class CodecContracts
{
    private readonly ConcurrentDictionary<Type, ContractCheck> _checks = new();

    public RoundTripValidator ReadBack => field ??= new(this);

    /// <summary>The class of the codec, for remedies.</summary>
    public abstract string CodecName { get; }

    public ContractCheck CheckOf(Type type) => _checks.GetOrAdd(type, static (type, codec) => new(codec, type), this);

    public void ThrowIfRefused(Type type)
    {
        if (CheckOf(type).Refusal is { } refusal)
        {
            throw new PayloadException(refusal);
        }
    }

    public abstract JsonTypeInfo ContractOf(Type type);

    /// <exception cref="PayloadException">The codec cannot write the type.</exception>
    public abstract ConverterKind ConverterKindOf(Type type);

    public abstract object? Read(Type type, ReadOnlyMemory<byte> encoded, EncodingOptions options);

    public abstract void ReadEmpty(JsonTypeInfo collection);

    /// <summary>Whether some bytes have U+FFFD from a writer that puts it in place of half a surrogate pair.</summary>
    public abstract bool MayHaveChangedText(ReadOnlySpan<byte> written);

    protected static ConverterKind ConverterKindOf(JsonTypeInfo info) => info.Kind switch
    {
        JsonTypeInfoKind.None when !TypeOrigin.IsLibrary(info.Converter.GetType()) => ConverterKind.Converted,
        _ => ConverterKind.ByContract,
    };
}
