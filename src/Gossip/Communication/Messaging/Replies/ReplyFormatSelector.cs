namespace Gossip.Messaging;

/// <summary>Chooses the form of a silo's reply. It is Orleans' only if the requester reads that.</summary>
internal static class ReplyFormatSelector
{
    private const string Header = "orleans.reply";

    private static readonly RequestOptions WithHeader = new() { Headers = new Dictionary<string, string>(StringComparer.Ordinal) { [Header] = "" } };

    public static bool HasOrleansForm(in MessagePayload request) => request.Kind == PayloadKind.Orleans;

    public static RequestOptions AskForOrleans(RequestOptions? options) => options switch
    {
        null => WithHeader,
        { Headers: null } => options with { Headers = WithHeader.Headers },
        _ => options with { Headers = new Dictionary<string, string>(options.Headers, StringComparer.Ordinal) { [Header] = "" } },
    };

    public static ValuePurpose Of(MessageContext request) =>
        HasOrleansForm(request.Payload) || request.Headers.ContainsKey(Header) ? ValuePurpose.Sent : ValuePurpose.SentByName;
}
