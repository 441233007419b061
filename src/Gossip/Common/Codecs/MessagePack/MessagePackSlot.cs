using Gossip.Primitives;
using MessagePack;

namespace Gossip.Codecs;

/// <summary>
/// Reads and writes the values of one declared type, such as that of a property, an element or a key. It handles null, and delegates other values to the type's
/// converter. It looks up the converter on first use, so that recursive types work.
/// </summary>
internal sealed class MessagePackSlot(MessagePackContracts contracts, Type type)
{
    private readonly Type? _underlying = Nullable.GetUnderlyingType(type);
    private MessagePackConverter? _converter;

    private bool MayBeNull => _underlying is not null || !type.IsValueType;

    private MessagePackConverter Converter => _converter ??= contracts.GetConverter(_underlying ?? type);

    /// <summary>Gets the comparer for received keys. It resists hash collision attacks, unless Orleans must be able to write it.</summary>
    public IEqualityComparer<T> Comparer<T>(EncodingOptions options) =>
        options.HasFlag(EncodingOptions.ForGrainCalls) ? EqualityComparer<T>.Default : contracts.KeyComparer<T>();

    /// <summary>Reads a whole payload.</summary>
    /// <typeparam name="T">The slot's type, or <see cref="object"/>.</typeparam>
    public T ReadPayload<T>(ReadOnlyMemory<byte> encoded, EncodingOptions options)
    {
        var reader = new MessagePackReader(new MessagePack.MessagePackReader(encoded), contracts.MaxDepth) { Options = options };
        T? value;
        try
        {
            // The first condition lets the trimmer and the native compiler remove MessagePackSerializer, which they would otherwise warn about.
            if (!FormatterSupport.IsAvailable || !contracts.HasUserOptions)
            {
                UntrustedPayloads.CheckMemory(reader.Inner, encoded.Length);
                value = Read<T>(ref reader);
            }
            else
            {
                value = (T?)MessagePackSerializer.Deserialize(type, ref reader.Inner, contracts.SerializerOptions);
            }
        }
        catch (Exception e) when (e is not PayloadException)
        {
            // The exception can come from MessagePack-CSharp, or from the object's constructor or property setters.
            throw e.GetBaseException() as PayloadException
                ?? new PayloadException($"The payload does not fit {type}: {UntrustedText.Clean(e.GetBaseException().Message)}", UntrustedText.SafeOrNull(e));
        }

        if (!reader.End)
        {
            throw new PayloadException($"The payload has more bytes after its value, which ends at byte {reader.Position}.");
        }

        return value ?? throw new PayloadException($"The payload is nil instead of {type}.");
    }

    public void WriteObject(ref MessagePackWriter writer, object? value)
    {
        if (value is null)
        {
            writer.WriteNil();
        }
        else
        {
            Converter.WriteObject(ref writer, value);
        }
    }

    public object? ReadObject(ref MessagePackReader reader) => TryReadNull(ref reader) ? null : Converter.ReadObject(ref reader);

    /// <summary>Writes a value as <see cref="WriteObject"/> does, but without boxing if the converter is for exactly <typeparamref name="T"/>.</summary>
    public void Write<T>(ref MessagePackWriter writer, T value)
    {
        if (value is not null && Converter is MessagePackConverter<T> converter)
        {
            converter.Write(ref writer, value);
        }
        else
        {
            WriteObject(ref writer, value);
        }
    }

    /// <summary>Reads a value as <see cref="ReadObject"/> does, but without boxing if the converter is for exactly <typeparamref name="T"/>.</summary>
    public T? Read<T>(ref MessagePackReader reader)
    {
        if (TryReadNull(ref reader))
        {
            return default;
        }

        return Converter is MessagePackConverter<T> converter ? converter.Read(ref reader) : (T)Converter.ReadObject(ref reader);
    }

    private bool TryReadNull(ref MessagePackReader reader)
    {
        if (!reader.IsNil || (!MayBeNull && Converter.AcceptsNil))
        {
            return false;
        }

        return MayBeNull ? reader.TryReadNil() : throw reader.Error($"found nil where {type} is expected");
    }
}
