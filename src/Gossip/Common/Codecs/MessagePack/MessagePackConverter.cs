using Gossip.Codecs;

namespace Gossip;

/// <summary>Converts the values of one type to and from MessagePack. Derive from <see cref="MessagePackConverter{T}"/>.</summary>
public abstract class MessagePackConverter
{
    private protected MessagePackConverter()
    {
    }

    internal abstract Type Type { get; }

    /// <summary>
    /// Whether the converter accepts nil for a non-nullable value type, as for a JSON element that holds null. Otherwise nil is an error for such a type.
    /// </summary>
    internal virtual bool AcceptsNil => false;

    internal virtual ConverterKind ConverterKind => ConverterKind.ByContract;

    /// <summary>Writes a value that is not null.</summary>
    internal abstract void WriteObject(ref MessagePackWriter writer, object value);

    /// <summary>Reads a value. The value is not nil unless <see cref="AcceptsNil"/> is true.</summary>
    internal abstract object ReadObject(ref MessagePackReader reader);
}

/// <summary>
/// Converts the values of one type to and from MessagePack. Pass the converter to the constructor of <see cref="MessagePackCodec"/> to replace the type's
/// built-in converter. A converter must be thread-safe, and is never called for null.
/// </summary>
/// <typeparam name="T">The type, which must not be a nullable value type.</typeparam>
public abstract class MessagePackConverter<T> : MessagePackConverter
{
    internal sealed override Type Type => typeof(T);

    internal override ConverterKind ConverterKind => ConverterKind.Converted;

    /// <summary>Writes a value. Write exactly one MessagePack value, which can be an array or a map.</summary>
    /// <param name="writer">The writer.</param>
    /// <param name="value">The value.</param>
    public abstract void Write(ref MessagePackWriter writer, T value);

    /// <summary>Reads a value. Read everything that <see cref="Write"/> writes.</summary>
    /// <param name="reader">The reader.</param>
    /// <returns>The value.</returns>
    /// <exception cref="PayloadException">The bytes are not a value of this type.</exception>
    public abstract T Read(ref MessagePackReader reader);

    internal sealed override void WriteObject(ref MessagePackWriter writer, object value) => Write(ref writer, (T)value);

    internal sealed override object ReadObject(ref MessagePackReader reader) => Read(ref reader)!;
}
