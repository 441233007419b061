using System.Buffers;
using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using System.Text.Unicode;

namespace Gossip.Tool;

/// <summary>Reads the content of a message from the command line or standard input, and formats received content for output.</summary>
internal sealed class MessageContent
{
    public const string ArgumentName = "CONTENT";

    private const string Text = "text";
    private const string Json = "json";
    private const string Bytes = "bytes";
    private const string Base64 = "base64";
    private const string StandardInputArgument = "-";

    private readonly Argument<string> _content = new(ArgumentName)
    {
        Description = "The content, or - for standard input. A JSON object or array is sent as JSON, other UTF-8 as text, and anything else as bytes",
        Arity = ArgumentArity.ZeroOrOne,
        DefaultValueFactory = static _ => "",
    };

    private readonly Option<string> _format = new("--format") { Description = "Force the format of the content", HelpName = $"{Text}|{Json}|{Bytes}|{Base64}" };

    public MessageContent() => _format.AcceptOnlyFromAmong(Text, Json, Bytes, Base64);

    public void AddTo(Command verb)
    {
        verb.Add(_content);
        verb.Add(_format);
    }

    /// <param name="call">The command.</param>
    /// <param name="limit">The limit of standard input. Default: that of a message.</param>
    public async Task<MessagePayload> ReadAsync(VerbContext call, BoundedInputReader? limit = null)
    {
        var text = call.Get(_content);
        var bytes = text == StandardInputArgument ? await ReadInputAsync(call, limit ?? BoundedInputReader.OfMessage(call)) : Encoding.UTF8.GetBytes(text);
        return Encode(bytes, call.Get(_format));
    }

    /// <summary>Explains why the content that <see cref="ReadAsync"/> has read is empty.</summary>
    public string DescribeEmpty(VerbContext call) => call.Get(_content) == StandardInputArgument
        ? StandardInput.DescribeEmpty("value")
        : $"{ArgumentName} is missing or empty. In a script, check that its variable is set.";

    /// <summary>Chooses the kind of a payload. The bytes stay as they are, except that JSON becomes UTF-8 without a byte order mark.</summary>
    public static MessagePayload Encode(byte[] bytes, string? format = null) => format switch
    {
        Bytes => MessagePayload.FromBytes(bytes),
        Base64 => MessagePayload.FromBytes(Convert.FromBase64String(Decode(bytes))),
        Json => FromJson(Decode(bytes)),
        null when TryReadJson(bytes) is { } json => json,
        null when !Utf8.IsValid(bytes) => MessagePayload.FromBytes(bytes),
        _ => MessagePayload.FromText(Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : Decode(bytes)),
    };

    /// <summary>Gets the bytes for a file, a pipe or a command. Only MessagePack changes: it becomes JSON, which scripts can read.</summary>
    public static ReadOnlyMemory<byte> ToBytes(MessagePayload payload) =>
        payload.Kind == PayloadKind.MessagePack && TryRead(payload) is not null ? Encoding.UTF8.GetBytes(ToDisplayText(payload)) : payload.Encoded;

    /// <summary>
    /// Converts a payload to a value for JSON output. Text stays text, JSON and MessagePack become JSON, and any other or unreadable payload becomes base64.
    /// </summary>
    public static object ToJsonValue(MessagePayload payload) => TryRead(payload) ?? Convert.ToBase64String(payload.Encoded.Span);

    /// <summary>Converts a payload to human-readable text.</summary>
    public static string ToDisplayText(MessagePayload payload) => Convert.ToString(ToJsonValue(payload), CultureInfo.InvariantCulture)!;

    private static object? TryRead(MessagePayload payload)
    {
        try
        {
            return payload.Kind switch
            {
                PayloadKind.Text => payload.ReadText(),
                PayloadKind.Json => Writable(payload.ReadJson()),
                PayloadKind.MessagePack => payload.Read<JsonElement>(MessagePackCodec.Default),
                _ => null,
            };
        }
        catch (Exception e) when (e is PayloadException or InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }

    /// <summary>Throws if a string has half a surrogate pair, which the parser accepts and a writer does not.</summary>
    private static JsonElement Writable(JsonElement json)
    {
        _ = MessagePayload.FromJson(json);
        return json;
    }

    private static async Task<byte[]> ReadInputAsync(VerbContext call, BoundedInputReader limit)
    {
        // A read of standard input ignores cancellation. A shell has read ahead, so its commands must use its reader.
        if (call.Terminal.OpenBinaryInput is not { } open || call.Invocation.Shell is not null)
        {
            return Encoding.UTF8.GetBytes(await Task.Run(() => limit.ReadToEnd(call.Terminal.Input), call.Token).WaitAsync(call.Token));
        }

        await using var input = open();
        return await limit.ReadAsync(input, call.Token).WaitAsync(call.Token);
    }

    private static MessagePayload? TryReadJson(byte[] bytes)
    {
        try
        {
            return Decode(bytes) is var text && text.AsSpan().TrimStart() is ['{' or '[', ..] ? FromJson(text) : null;
        }
        catch (Exception e) when (e is JsonException or FormatException)
        {
            return null;
        }
    }

    /// <exception cref="JsonException">The text is not JSON.</exception>
    private static MessagePayload FromJson(string text)
    {
        _ = JsonElement.Parse(text);
        return MessagePayload.From(text, new VerbatimJson());
    }

    private static string Decode(byte[] bytes)
    {
        try
        {
            using var reader = new StreamReader(new MemoryStream(bytes), new UTF8Encoding(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true));
            return reader.ReadToEnd();
        }
        catch (DecoderFallbackException e)
        {
            throw new FormatException("The content is not UTF-8, and has no byte order mark. Convert it, or send it with --format bytes.", e);
        }
    }

    /// <summary>Marks text as JSON. <see cref="MessagePayload.FromJson(JsonElement)"/> would change its white space and escapes.</summary>
    private sealed class VerbatimJson : IMessageCodec
    {
        public PayloadKind Kind => PayloadKind.Json;

        public string Name => Json;

        public void Encode<T>(IBufferWriter<byte> output, T value, JsonTypeInfo<T>? contract) => Encoding.UTF8.GetBytes((value as string).AsSpan(), output);

        T IMessageCodec.Decode<T>(ReadOnlyMemory<byte> encoded, JsonTypeInfo<T>? contract) => throw new NotSupportedException();
    }
}
