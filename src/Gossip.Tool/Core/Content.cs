using System.CommandLine;
using System.Globalization;
using System.Text.Json;

namespace Gossip.Tool;

/// <summary>Reads the content of a message from the command line, and formats received content for output.</summary>
internal sealed class Content
{
    private const string Text = "text";
    private const string Json = "json";
    private const string Base64 = "base64";
    private const string StandardInputArgument = "-";

    private readonly Argument<string> _content = new("CONTENT")
    {
        Description = "The content, or - for standard input. A JSON object or array is sent as JSON, which typed .NET handlers can read; anything else as text",
        Arity = ArgumentArity.ZeroOrOne,
        DefaultValueFactory = static _ => "",
    };

    private readonly Option<string> _format = new("--format") { Description = "Force the format of the content", HelpName = $"{Text}|{Json}|{Base64}" };

    public Content() => _format.AcceptOnlyFromAmong(Text, Json, Base64);

    public void AddTo(Command verb)
    {
        verb.Add(_content);
        verb.Add(_format);
    }

    public async Task<MessagePayload> ReadAsync(Call call)
    {
        var text = call.Get(_content);
        if (text == StandardInputArgument)
        {
            text = await call.Terminal.Input.ReadToEndAsync(call.Token);
        }

        return Encode(text, call.Get(_format));
    }

    /// <summary>Encodes text from a command line or from a program's output.</summary>
    public static MessagePayload Encode(string text, string? format = null) => format switch
    {
        Json => MessagePayload.FromJson(JsonElement.Parse(text)),
        Base64 => MessagePayload.FromBytes(Convert.FromBase64String(text)),
        null when text.AsSpan().TrimStart() is ['{' or '[', ..] && TryParse(text) is { } json => MessagePayload.FromJson(json),
        _ => MessagePayload.FromText(text),
    };

    /// <summary>
    /// Converts a payload to a value for JSON output. Text stays text, JSON and MessagePack become JSON, and any other or unreadable payload becomes base64.
    /// </summary>
    public static object ToJsonValue(MessagePayload payload)
    {
        try
        {
            return payload.Kind switch
            {
                PayloadKind.Text => payload.ReadText(),
                PayloadKind.Json => payload.ReadJson(),
                PayloadKind.MessagePack => payload.Read<JsonElement>(MessagePackCodec.Default),
                _ => Convert.ToBase64String(payload.Encoded.Span),
            };
        }
        catch (PayloadException)
        {
            return Convert.ToBase64String(payload.Encoded.Span);
        }
    }

    /// <summary>Converts a payload to human-readable text.</summary>
    public static string ToDisplayText(MessagePayload payload) => Convert.ToString(ToJsonValue(payload), CultureInfo.InvariantCulture)!;

    private static JsonElement? TryParse(string text)
    {
        try
        {
            return JsonElement.Parse(text);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
