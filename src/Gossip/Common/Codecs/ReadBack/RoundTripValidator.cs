using System.Buffers;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Codecs;

/// <summary>The rule for all that a codec writes by name: the bytes are read back, and refused if the copy differs. Thread-safe.</summary>
internal sealed class RoundTripValidator(CodecContracts contracts)
{
    private readonly RoundTripExemption _plain = new(new JsonContractProofs(contracts).Examine);

    /// <summary>Writes a value in one form only, as for a caller who has chosen the codec.</summary>
    public static void Encode<T>(
        IContractCodec codec, IBufferWriter<byte> output, T value, JsonTypeInfo<T>? contract, EncodingOptions options = EncodingOptions.Chosen)
    {
        using var buffer = PayloadBuffer.Rent();
        if (Write(new NamedValue<T>(codec, value, contract, options), buffer) is { } problem)
        {
            throw problem;
        }

        output.Write(buffer.Written.Span);
    }

    /// <summary>Writes a value, and says why it must not stay as it was written. Returns null if it may.</summary>
    /// <param name="value">The value.</param>
    /// <param name="buffer">An empty buffer.</param>
    /// <param name="harmless">For the store, the types whose converters hide nothing. Null for a message, which may reveal what a storage hides.</param>
    public static PayloadException? Write<T>(NamedValue<T> value, PayloadBuffer buffer, IReadOnlySet<Type>? harmless = null)
    {
        var readBack = value.Codec.ContractsOf(value.Contract).ReadBack;
        value.WriteTo(buffer);
        return readBack.FindReadType(value.Value) is { } type && !readBack.IsProven(value.Value, type, buffer.Written.Span)
            ? readBack.Read(value, type, buffer.Written, harmless)
            : null;
    }

    /// <summary>Two keys of a set may become one where the writer has replaced half a surrogate pair.</summary>
    private bool IsProven<T>(T value, Type type, ReadOnlySpan<byte> written) => _plain.IsPlain(value, type) && !contracts.MayHaveChangedText(written);

    private PayloadException? Read<T>(NamedValue<T> value, Type type, ReadOnlyMemory<byte> written, IReadOnlySet<Type>? harmless)
    {
        var rules = new ComparisonRules { IsConverted = IsConverted, IsLenient = value.Options.HasFlag(EncodingOptions.Chosen) };
        var check = new RoundTripCheck(type, rules, bytes => contracts.Read(type, bytes, value.Options), value.ToBytes);
        if (check.Validate(value.Value, written, difference => SerializationHints.For(difference, type, contracts.CodecName)) is { } problem)
        {
            return problem;
        }

        return harmless is null ? null : HiddenMemberAnalysis.FindFirst(check.Layouts, layout => layout.Secrets.FindByName(harmless));
    }

    /// <summary>
    /// The reader of an object chooses the type, so the value's own one is the test. Returns null if there is no reader for that, or no value.
    /// </summary>
    private Type? FindReadType<T>(T value)
    {
        if (value is null)
        {
            return null;
        }

        if (typeof(T) != typeof(object))
        {
            return typeof(T);
        }

        return contracts.CheckOf(value.GetType()).Refusal is null ? value.GetType() : null;
    }

    /// <summary>A part that the codec cannot write has no converter.</summary>
    private bool IsConverted(Type type) => contracts.CheckOf(type).Refusal is null && contracts.ConverterKindOf(type) == ConverterKind.Converted;
}

/// <summary>A value, with all that a codec needs to write it by the names of its members.</summary>
internal readonly record struct NamedValue<T>(IContractCodec Codec, T Value, JsonTypeInfo<T>? Contract, EncodingOptions Options)
{
    public void WriteTo(IBufferWriter<byte> output) => Codec.Write(output, Value, Contract, Options);

    public ReadOnlyMemory<byte> ToBytes()
    {
        var output = new ArrayBufferWriter<byte>();
        WriteTo(output);
        return output.WrittenMemory;
    }
}
