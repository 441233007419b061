using System.Collections.Immutable;

namespace Gossip.Messaging;

/// <summary>Runs the outbound middleware before a message, request or publication is sent, or a stream is opened.</summary>
internal sealed class OutboundPipeline : MiddlewareChain<OutboundMiddleware>
{
    public ValueTask<OutboundResult> RunAsync(OutboundMessage message, OutboundNext send, CancellationToken cancellationToken) =>
        RunFromAsync(Entries, 0, message, send, cancellationToken);

    private static ValueTask<OutboundResult> RunFromAsync(
        ImmutableArray<Entry> entries, int index, OutboundMessage message, OutboundNext send, CancellationToken cancellationToken) =>
        index == entries.Length
            ? send(message, cancellationToken)
            : entries[index].Middleware(message, (nextMessage, token) => RunFromAsync(entries, index + 1, nextMessage, send, token), cancellationToken);
}
