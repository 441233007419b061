namespace Gossip.Tool;

/// <summary>The output format of a received message or publication.</summary>
internal sealed record PrintedMessage(
    DateTimeOffset Time, string From, int Type, string? Topic, IReadOnlyDictionary<string, string>? Headers, PayloadKind Encoding, object Content)
{
    public static void Print(VerbContext call, MessageContext context, bool isRaw) => call.Output.Data(
        new PrintedMessage(
            context.Created,
            $"{context.Sender.Id}",
            context.Type,
            context.Topic,
            context.Headers.Count > 0 ? context.Headers : null,
            context.Payload.Kind,
            Gossip.Tool.MessageContent.ToJsonValue(context.Payload)),
        isRaw ? null : $"{context.Sender.Id.DisplayName}  {context.Topic ?? $"{context.Type}"}  ",
        context.Payload);
}
