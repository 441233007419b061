using System.Text.Json.Serialization;

namespace Gossip;

/// <summary>Reports that the node sent a message to all members.</summary>
/// <param name="Type">The message type number.</param>
/// <param name="Size">The size of the encoded content in bytes.</param>
/// <param name="Result">The outcome at each member.</param>
public sealed record BroadcastSent(int Type, int Size, SendResult Result) : NodeEvent;

/// <summary>Reports that a handler is about to process a message or request.</summary>
/// <param name="Context">The message.</param>
public sealed record HandlerStarted(MessageContext Context) : NodeEvent
{
    internal override int RetainedBytes => Context.Size;
}

/// <summary>Reports that a handler and its middleware have finished.</summary>
/// <param name="Context">The message.</param>
/// <param name="Elapsed">The time that the handler and its middleware took.</param>
/// <param name="Error">The exception that the handler or its middleware threw, or null.</param>
public sealed record HandlerEnded(
    MessageContext Context, TimeSpan Elapsed, [property: JsonConverter(typeof(ErrorJsonConverter))] Exception? Error) : NodeEvent
{
    internal override int RetainedBytes => Context.Size;
}
