using System.Collections.Immutable;

namespace Gossip.Messaging;

/// <summary>Runs received messages, requests, publications and streams through the middleware and the handler. An empty pipeline adds no overhead.</summary>
internal sealed class InboundPipeline : MiddlewareChain<MessageMiddleware>
{
    public ValueTask<MessagePayload> RunAsync(MessageHandler handler, MessageContext context, CancellationToken cancellationToken)
    {
        var entries = Entries;
        return entries.IsEmpty ? handler(context, cancellationToken) : RunFromAsync(entries, 0, handler, context, cancellationToken);
    }

    private static ValueTask<MessagePayload> RunFromAsync(
        ImmutableArray<Entry> entries,
        int index,
        MessageHandler handler,
        MessageContext context,
        CancellationToken cancellationToken) =>
        index == entries.Length
            ? handler(context, cancellationToken)
            : entries[index].Middleware(context, (nextContext, token) => RunFromAsync(entries, index + 1, handler, nextContext, token), cancellationToken);
}
