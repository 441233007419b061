using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;
using Gossip.Codecs;

namespace Gossip.Messaging;

/// <summary>
/// Puts the number of the type's name before Orleans' format, as four bytes in little-endian order. That format numbers its members, so a publication or a
/// stored value that is read as another type would give wrong values without an error. The number is 0 for a derived object, whose type Orleans writes.
/// </summary>
internal sealed class TypeCheckingCodec(IMessageCodec orleans) : IMessageCodec
{
    public PayloadKind Kind => orleans.Kind;

    public string Name => orleans.Name;

    /// <summary>Gets the number of the name before a value, or 0.</summary>
    public static int NameIn(ReadOnlySpan<byte> encoded) => BinaryPrimitives.TryReadInt32LittleEndian(encoded, out var name) ? name : 0;

    /// <summary>Gets the reason why Orleans can write no value of a type, or null.</summary>
    public string? FindRefusal<T>()
    {
        try
        {
            orleans.Check<T>(contract: null);
            return null;
        }
        catch (PayloadException e)
        {
            return e.Message;
        }
    }

    /// <summary>Writes a value. With <paramref name="namesType"/>, a reader of a base type can create it too.</summary>
    public void Write<T>(IBufferWriter<byte> output, T value, bool namesType)
    {
        BinaryPrimitives.WriteInt32LittleEndian(output.GetSpan(sizeof(int)), IsDeclaredType(value) ? MessageTypeNames.NumberOf<T>() : 0);
        output.Advance(sizeof(int));
        if (namesType && IsDeclaredType(value))
        {
            orleans.Encode<object?>(output, value, contract: null);
        }
        else
        {
            orleans.Encode(output, value, contract: null);
        }
    }

    public void Encode<T>(IBufferWriter<byte> output, T value, JsonTypeInfo<T>? contract) => Write(output, value, namesType: false);

    /// <summary>Reads a value that is known to have this type, or to be derived from it.</summary>
    public T DecodeUnchecked<T>(ReadOnlyMemory<byte> encoded) => orleans.Decode<T>(encoded[Math.Min(sizeof(int), encoded.Length)..], contract: null);

    public T Decode<T>(ReadOnlyMemory<byte> encoded, JsonTypeInfo<T>? contract)
    {
        if (BinaryPrimitives.TryReadInt32LittleEndian(encoded.Span, out var written) && (written == 0 || written == MessageTypeNames.NumberOf<T>()))
        {
            return DecodeUnchecked<T>(encoded);
        }

        if (DecodeSequence(typeof(T), written, encoded) is T sequence)
        {
            return sequence;
        }

        var mayBeBase = !typeof(T).IsSealed && !TypeOrigin.IsOfFramework(typeof(T));
        return mayBeBase && DecodeNamed(encoded) is T derived
            ? derived
            : throw new PayloadException(
                $"The payload was written as type {MessageTypeNames.Describe(written)}, and cannot be read as {typeof(T)}. "
                + "Read it as its own type, or register that with a codec. If it was renamed, give it its former full name with [Alias].");
    }

    /// <summary>Reads an array or a list as the other, or as one of their interfaces.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2060", Justification = "Only nodes with Orleans call this, and Orleans cannot be trimmed.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Only nodes with Orleans call this, and Orleans needs dynamic code.")]
    private object? DecodeSequence(Type wanted, int written, ReadOnlyMemory<byte> encoded)
    {
        if ((wanted.GetElementType() ?? (wanted.GenericTypeArguments is [var only] ? only : null)) is not { } element)
        {
            return null;
        }

        var decode = typeof(TypeCheckingCodec).GetMethod(nameof(DecodeSequenceOf), BindingFlags.Instance | BindingFlags.NonPublic)!.MakeGenericMethod(element);
        return decode.Invoke(this, BindingFlags.DoNotWrapExceptions, binder: null, [wanted.IsArray, written, encoded], culture: null);
    }

    private object? DecodeSequenceOf<T>(bool wantsArray, int written, ReadOnlyMemory<byte> encoded)
    {
        IEnumerable<T>? items = written == MessageTypeNames.NumberOf<T[]>() ? DecodeUnchecked<T[]>(encoded)
            : written == MessageTypeNames.NumberOf<List<T>>() ? DecodeUnchecked<List<T>>(encoded) : null;
        return wantsArray ? items?.ToArray() : items?.ToList();
    }

    /// <summary>Reads a value that names its own type, as each one with a base does. An entry in this form alone has no list of its bases.</summary>
    private object? DecodeNamed(ReadOnlyMemory<byte> encoded)
    {
        try
        {
            return DecodeUnchecked<object>(encoded);
        }
        catch (PayloadException)
        {
            return null;
        }
    }

    private static bool IsDeclaredType<T>(T value) => typeof(T).IsValueType || value?.GetType() == typeof(T);
}
