using System.Buffers;
using System.Collections.ObjectModel;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gossip.Codecs;
using Gossip.Primitives;

namespace Gossip;

/// <summary>The content of a message or reply: encoded bytes and their encoding. The default value is an empty payload.</summary>
public readonly struct MessagePayload
{
    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    // These four fields share eight bytes, because payloads are copied on all hot paths.
    private readonly int _replyType;
    private readonly ushort _kind;
    private readonly byte _compressorId;
    private readonly Backing _backing;

    internal MessagePayload(PayloadKind kind, ReadOnlyMemory<byte> encoded, int compressorId = 0)
    {
        _kind = (ushort)Math.Min((uint)kind, ushort.MaxValue); // an unknown codec must not wrap around to a known one
        Encoded = encoded;
        _compressorId = (byte)compressorId;
    }

    internal MessagePayload(PayloadBundle bundle)
        : this(bundle.Common, replyType: 0, replyHeaders: null, bundle)
    {
    }

    private MessagePayload(in MessagePayload content, int replyType, IReadOnlyDictionary<string, string>? replyHeaders, PayloadBundle? bundle)
        : this(content.Kind, content.Encoded, content._compressorId)
    {
        _replyType = replyType;
        if (replyHeaders is { Count: > 0 } || bundle is not null)
        {
            Encoded = PayloadAttachments.Attach(Encoded, replyHeaders is { Count: > 0 } ? replyHeaders : null, bundle);
            _backing = Backing.Attachments;
        }
    }

    private MessagePayload(PayloadKind kind, byte[] encoded, Backing backing)
        : this(kind, encoded) => _backing = backing;

    /// <summary>What is behind <see cref="Encoded"/>.</summary>
    private enum Backing : byte
    {
        /// <summary>Memory that a caller may reuse.</summary>
        Borrowed,

        /// <summary>An array that belongs to the payload, and never changes.</summary>
        Owned,

        /// <summary>A <see cref="PayloadAttachments"/>.</summary>
        Attachments,
    }

    /// <summary>An empty payload, for messages whose type alone carries the meaning.</summary>
    public static MessagePayload Empty => default;

    /// <summary>The encoding of the content.</summary>
    public PayloadKind Kind => _kind == default ? PayloadKind.Bytes : (PayloadKind)_kind;

    /// <summary>The encoded content.</summary>
    public ReadOnlyMemory<byte> Encoded { get; }

    /// <summary>The number of encoded bytes.</summary>
    public int Size => Encoded.Length;

    /// <summary>
    /// The message type number of a reply. Null if the handler returned a payload without a type, or if its node has a version that sends none. Typed handlers,
    /// <c>Messages.Payload(value)</c> and <c>WithReplyType</c> set it. Only the receiver of a reply sees it.
    /// </summary>
    public int? ReplyType => _replyType == 0 ? null : _replyType;

    /// <summary>The headers of a reply, with case-sensitive keys. <c>WithReplyHeaders</c> sets them. They are sent only with a reply.</summary>
    public IReadOnlyDictionary<string, string> ReplyHeaders => ReplyHeadersOrNull ?? ReadOnlyDictionary<string, string>.Empty;

    internal IReadOnlyDictionary<string, string>? ReplyHeadersOrNull => _backing == Backing.Attachments ? PayloadAttachments.Of(Encoded).Headers : null;

    /// <summary>The names of the value's bases, or null. A payload that is made from these bytes, as by middleware that encrypts, has none.</summary>
    internal PayloadBundle? Bundle => _backing == Backing.Attachments ? PayloadAttachments.Of(Encoded).Bundle : null;

    /// <summary>
    /// The id of the compressor that was applied to the content, or 0 for none. Payloads are compressed only for the network, so users never see a compressed
    /// payload.
    /// </summary>
    internal int CompressorId => _compressorId;

    /// <summary>Creates a payload from bytes, without a copy. Do not change them until the message is sent.</summary>
    /// <param name="bytes">The bytes.</param>
    /// <returns>The payload.</returns>
    public static MessagePayload FromBytes(ReadOnlyMemory<byte> bytes) => new(PayloadKind.Bytes, bytes);

    /// <summary>Creates a payload from text.</summary>
    /// <param name="text">The text. Half of a surrogate pair becomes the replacement character, as in a grain call.</param>
    /// <returns>The payload.</returns>
    public static MessagePayload FromText(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return new(PayloadKind.Text, Encoding.UTF8.GetBytes(text));
    }

    /// <summary>Creates a payload from a JSON value, without a .NET type.</summary>
    /// <param name="value">The value.</param>
    /// <returns>The payload.</returns>
    /// <exception cref="PayloadException"><paramref name="value"/> is the default value, which is not valid JSON.</exception>
    public static MessagePayload FromJson(JsonElement value)
    {
        if (value.ValueKind == JsonValueKind.Undefined)
        {
            throw new PayloadException("The JSON element is undefined. Parse or build a value first.");
        }

        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer))
        {
            value.WriteTo(writer);
        }

        return new(PayloadKind.Json, buffer.WrittenMemory);
    }

    /// <summary>
    /// Creates a payload from a value without a registered type. The value can be a number, a string, a Boolean, bytes, a time, null, or a list or dictionary
    /// of such values.
    /// </summary>
    /// <remarks>
    /// This method needs no reflection, so it works in C# scripts and with native AOT. Handlers read the payload with <see cref="ReadValue"/>, or as a
    /// registered type with the same members.
    /// </remarks>
    /// <param name="value">The value.</param>
    /// <returns>The payload. A string is encoded as text, a byte array as bytes, a JSON element as JSON, and any other value as MessagePack.</returns>
    /// <exception cref="PayloadException">The value contains an object of an unsupported type, or a circular reference.</exception>
    public static MessagePayload FromValue(object? value) => value switch
    {
        string text => FromText(text),
        byte[] bytes => FromBytes(bytes),
        JsonElement json => FromJson(json),
        _ => new(PayloadKind.MessagePack, MessagePackCodec.EncodePlain(value)),
    };

    /// <summary>Creates a payload from text, a number, bytes or an object of your own, as a node with the default codec encodes it.</summary>
    /// <exception cref="PayloadException">The value cannot be encoded, or could not be read back. With trimming, pass a codec and a contract.</exception>
    public static MessagePayload From<T>(T value)
    {
        if (FromEncoded(value) is { } encoded)
        {
            return encoded;
        }

        using var buffer = PayloadBuffer.Rent();
        RoundTripValidator.Encode(MessagePackCodec.Default, buffer, value, PayloadContracts.ForUnregistered<T>(), EncodingOptions.None);
        return new MessagePayload(PayloadKind.MessagePack, buffer.Written).Copy();
    }

    /// <summary>Creates a payload by encoding an object with a codec.</summary>
    /// <typeparam name="T">The type of the object.</typeparam>
    /// <param name="value">The object.</param>
    /// <param name="codec">The codec. The receiver needs it, too: see <see cref="MessageTypeRegistry.AddCodec"/>.</param>
    /// <param name="contract">
    /// The JSON metadata of the type, for codecs that use it, such as <see cref="MessagePackCodec"/> and <see cref="JsonCodec"/>.
    /// </param>
    /// <returns>The payload.</returns>
    /// <exception cref="PayloadException">The object cannot be written by the codec.</exception>
    public static MessagePayload From<T>(T value, IMessageCodec codec, JsonTypeInfo<T>? contract = null)
    {
        ArgumentNullException.ThrowIfNull(codec);
        using var buffer = PayloadBuffer.Rent();
        codec.Encode(buffer, value, contract);
        return new MessagePayload(codec.Kind, buffer.Written).Copy();
    }

    /// <summary>Creates a payload by encoding an object as JSON.</summary>
    /// <typeparam name="T">The type of the object.</typeparam>
    /// <param name="value">The object.</param>
    /// <param name="contract">The JSON contract of the type.</param>
    /// <returns>The payload.</returns>
    /// <exception cref="PayloadException">The object cannot be written as JSON, for example because it contains a circular reference.</exception>
    public static MessagePayload FromJson<T>(T value, JsonTypeInfo<T> contract)
    {
        ArgumentNullException.ThrowIfNull(contract);
        return From(value, JsonCodec.Default, contract);
    }

    /// <summary>Reads the payload as bytes.</summary>
    /// <returns>The bytes, without a copy.</returns>
    /// <exception cref="PayloadException">The payload is not of kind <see cref="PayloadKind.Bytes"/>.</exception>
    public ReadOnlyMemory<byte> ReadBytes()
    {
        Expect(PayloadKind.Bytes);
        return Encoded;
    }

    /// <summary>Reads the payload as text.</summary>
    /// <returns>The text.</returns>
    /// <exception cref="PayloadException">The payload is not of kind <see cref="PayloadKind.Text"/>, or is not valid UTF-8.</exception>
    public string ReadText()
    {
        Expect(PayloadKind.Text);
        try
        {
            return Utf8.GetString(Encoded.Span);
        }
        catch (DecoderFallbackException e)
        {
            throw new PayloadException("The text is not valid UTF-8.", e);
        }
    }

    /// <summary>Reads the payload as a JSON value, without a .NET type.</summary>
    /// <returns>The value.</returns>
    /// <exception cref="PayloadException">The payload is not of kind <see cref="PayloadKind.Json"/>, or is not valid JSON.</exception>
    public JsonElement ReadJson()
    {
        Expect(PayloadKind.Json);
        try
        {
            return JsonElement.Parse(Encoded.Span);
        }
        catch (JsonException e)
        {
            throw new PayloadException($"The payload is not valid JSON: {UntrustedText.Clean(e.Message)}", UntrustedText.SafeOrNull(e));
        }
    }

    /// <summary>Reads the payload without a declared type, whether it is text, bytes, JSON or MessagePack.</summary>
    /// <returns>
    /// A <see cref="string"/>, <see cref="long"/>, <see cref="double"/>, <see cref="bool"/>, byte array, <see cref="DateTime"/> or null, or a
    /// <see cref="List{T}"/> or <see cref="Dictionary{TKey, TValue}"/> of such values. Dictionary keys are strings. Integers above <see cref="long.MaxValue"/>
    /// are <see cref="ulong"/>.
    /// </returns>
    /// <exception cref="PayloadException">The payload is damaged, or is not text, bytes, JSON or MessagePack.</exception>
    public object? ReadValue()
    {
        switch (Kind)
        {
            case PayloadKind.Text:
                return ReadText();
            case PayloadKind.Bytes:
                return Encoded.ToArray();
            case PayloadKind.Json:
                return UntypedValueConverter.From(ReadJson());
            default:
                Expect(PayloadKind.MessagePack);
                return MessagePackCodec.DecodePlain(Encoded);
        }
    }

    /// <summary>Reads an object from JSON.</summary>
    /// <typeparam name="T">The type of the object.</typeparam>
    /// <param name="contract">The JSON contract of the type.</param>
    /// <returns>The object, never null.</returns>
    /// <exception cref="PayloadException">
    /// The payload is not of kind <see cref="PayloadKind.Json"/>, is not valid JSON, is null, or does not fit the type.
    /// </exception>
    public T ReadJson<T>(JsonTypeInfo<T> contract)
    {
        ArgumentNullException.ThrowIfNull(contract);
        return Read(JsonCodec.Default, contract);
    }

    /// <summary>Reads an object with a codec.</summary>
    /// <typeparam name="T">The type of the object.</typeparam>
    /// <param name="codec">The codec.</param>
    /// <param name="contract">The JSON metadata of the type, for codecs that use it.</param>
    /// <returns>The object, never null.</returns>
    /// <exception cref="PayloadException">Another codec wrote the payload, or it does not fit the type.</exception>
    public T Read<T>(IMessageCodec codec, JsonTypeInfo<T>? contract = null)
    {
        ArgumentNullException.ThrowIfNull(codec);
        Expect(codec.Kind);
        return codec.Decode(Encoded, contract);
    }

    /// <summary>Gets the payload of a value that needs no codec, or null. Text and bytes stay what they are, even if declared as objects.</summary>
    internal static MessagePayload? FromEncoded<T>(T value)
    {
        if (value is MessagePayload encoded)
        {
            return encoded;
        }

        return TryFromBuiltInType(value, out var payload) || value is string or byte[] or JsonElement ? payload : null;
    }

    /// <summary>Copies the payload into memory of its own, unless it has that already, as a bundle does.</summary>
    internal MessagePayload Copy()
    {
        if (_backing == Backing.Owned)
        {
            return this;
        }

        if (Bundle is { } bundle)
        {
            return new(bundle);
        }

        var copy = ByteCopy.Of(Encoded.Span);
        return CompressorId == 0 ? new(Kind, copy, Backing.Owned) : new(Kind, copy, CompressorId);
    }

    /// <summary>Creates the compressed form of the payload, or a part of it. A reply keeps its type and headers.</summary>
    internal MessagePayload WithBytes(int compressorId, ReadOnlyMemory<byte> bytes) => WithContent(new(Kind, bytes, compressorId));

    /// <summary>Replaces the bytes and their kind. A reply keeps its type and headers.</summary>
    internal MessagePayload WithContent(in MessagePayload content) => new(content, _replyType, ReplyHeadersOrNull, bundle: null);

    /// <summary>Sets the type and the headers of a reply. The caller has checked both, and the headers never change.</summary>
    internal MessagePayload AsReply(int? type, IReadOnlyDictionary<string, string>? headers) => new(this, type ?? 0, headers, Bundle);

    /// <summary>Whether a type is sent as it is, so that it needs no registration.</summary>
    internal static bool IsBuiltInType<T>() => BuiltInKind<T>() is not null;

    internal static PayloadKind? BuiltInKind<T>()
    {
        if (typeof(T) == typeof(byte[]) || typeof(T) == typeof(ReadOnlyMemory<byte>))
        {
            return PayloadKind.Bytes;
        }

        if (typeof(T) == typeof(string))
        {
            return PayloadKind.Text;
        }

        return typeof(T) == typeof(JsonElement) ? PayloadKind.Json : null;
    }

    internal static bool TryFromBuiltInType<T>(T value, out MessagePayload payload)
    {
        payload = value switch
        {
            byte[] bytes => FromBytes(bytes),
            ReadOnlyMemory<byte> bytes => FromBytes(bytes),
            string text => FromText(text),
            JsonElement element => FromJson(element),
            null => throw new ArgumentNullException(nameof(value)),
            _ => default,
        };
        return IsBuiltInType<T>();
    }

    internal bool TryReadBuiltInType<T>([MaybeNullWhen(false)] out T value)
    {
        object? result = null;
        if (typeof(T) == typeof(byte[]))
        {
            result = ReadBytes().ToArray();
        }
        else if (typeof(T) == typeof(ReadOnlyMemory<byte>))
        {
            result = ReadBytes();
        }
        else if (typeof(T) == typeof(string))
        {
            result = ReadText();
        }
        else if (typeof(T) == typeof(JsonElement))
        {
            result = ReadJson();
        }

        value = result is T found ? found : default;
        return result is not null;
    }

    private void Expect(PayloadKind kind)
    {
        if (Kind != kind)
        {
            var remedy = Kind == PayloadKind.Orleans
                ? " Read it as its own type on a silo, or let its sender register that type with MessagePackCodec.Default."
                : "";
            throw new PayloadException($"The payload is {Kind} and cannot be read as {kind}.{remedy}");
        }
    }
}
