using System.Text.Json.Serialization;

namespace Gossip;

/// <summary>A message for <see cref="GossipChannels.Outbox"/>.</summary>
/// <param name="Target">The recipients.</param>
/// <param name="Type">The message type number, from <see cref="MessageTypeNumber.FirstLibrary"/> to <see cref="MessageTypeNumber.Max"/>.</param>
/// <param name="Payload">The content.</param>
/// <param name="Options">The delivery mode, timeout and other options. Default: reliable delivery with a timeout of 5 seconds.</param>
public sealed record OutgoingMessage(Target Target, int Type, MessagePayload Payload, SendOptions? Options = null);

/// <summary>A message that did not reach all its targets.</summary>
/// <param name="Message">The message.</param>
/// <param name="Failed">The targets for which it failed, each with the reason. Empty if the message could not be sent at all, or had no target.</param>
/// <param name="Error">The exception that kept the message from being sent at all, or null.</param>
public sealed record UnsentMessage(
    OutgoingMessage Message, IReadOnlyList<TargetResult> Failed, [property: JsonConverter(typeof(ErrorJsonConverter))] Exception? Error);
