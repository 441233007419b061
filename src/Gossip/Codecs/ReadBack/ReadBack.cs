using System.Buffers;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Codecs;

/// <summary>The rule for all that a codec writes by name: the bytes are read back, and refused if the copy differs. Thread-safe.</summary>
internal sealed class ReadBack(CodecContracts contracts)
{
    private readonly PlainValues _plain = new(new ContractShapes(contracts).Examine);

    /// <summary>Writes a value in one form only, as for a caller who has chosen the codec.</summary>
    public static void Encode<T>(IContractCodec codec, IBufferWriter<byte> output, T value, JsonTypeInfo<T>? contract, FormOptions options = FormOptions.Chosen)
    {
        using var buffer = PayloadBuffer.Rent();
        codec.Write(buffer, value, contract, options);
        if (codec.ContractsOf(contract).ReadBack.FindObstacle(value, buffer.Written, options) is { } obstacle)
        {
            throw obstacle;
        }

        output.Write(buffer.Written.Span);
    }

    /// <summary>Runs a reader and compares its result. Both run code of the application, which may throw anything.</summary>
    public static PayloadException? FindObstacle(object? value, Type type, Func<object?> read, CopyComparison comparison, Func<Difference, string> describe)
    {
        try
        {
            return comparison.Compare(value, read(), type) is { } difference ? new(describe(difference)) : null;
        }
        catch (Exception e)
        {
            var cause =
                e.InnerException is { } inner && !e.Message.Contains(inner.Message, StringComparison.Ordinal) ? $"{e.Message} {inner.Message}" : e.Message;
            return new($"This value of {TypeNames.InSource(type)} could not be read back: {cause}", e);
        }
    }

    /// <summary>Says why a value must not stay as it was written, or returns null.</summary>
    /// <param name="value">The value.</param>
    /// <param name="written">Its bytes.</param>
    /// <param name="options">What it was written for.</param>
    /// <param name="harmless">For the store, the types whose converters hide nothing. Null for a message, which may reveal what a storage hides.</param>
    public PayloadException? FindObstacle<T>(T value, ReadOnlyMemory<byte> written, FormOptions options, IReadOnlySet<Type>? harmless = null)
    {
        // The reader of an object chooses the type, so the value's own one is the test, if there is any reader for that.
        var type = typeof(T) == typeof(object) && value is not null ? value.GetType() : typeof(T);
        if (value is null || (type != typeof(T) && contracts.CheckOf(type).Refusal is not null))
        {
            return null;
        }

        return _plain.IsPlain(value, type) && !contracts.MayHaveChangedText(written.Span) ? null : Read(value, type, written, options, harmless);
    }

    /// <summary>A part that the codec cannot write has no converter.</summary>
    private bool IsConverted(Type type) => contracts.CheckOf(type).Refusal is null && contracts.TreatmentOf(type) == Treatment.Converted;

    private PayloadException? Read(object? value, Type type, ReadOnlyMemory<byte> written, FormOptions options, IReadOnlySet<Type>? harmless)
    {
        var comparison = new CopyComparison(IsConverted, isLenient: options.HasFlag(FormOptions.Chosen));
        var obstacle =
            FindObstacle(value, type, () => contracts.Read(type, written, options), comparison, found => Remedies.For(found, type, contracts.CodecName));
        var leak = harmless is null ? null : comparison.Layouts.Select(layout => layout.Secrets.FindByName(harmless)).OfType<string>().FirstOrDefault();
        return obstacle ?? (leak is null ? null : new(leak));
    }
}
