using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>The counters and gauges of messaging. The histograms are in <see cref="MessagingInstruments"/>.</summary>
internal static class MessagingMetrics
{
    public static void Register(NodeMeter meter, MessagingService messages, MessagingCounters counters)
    {
        meter.Counter("gossip.messages.sent", "{message}",
            "Application messages and requests sent, counted once per target. A broadcast by gossip counts once.", () => counters.Sent.Value);
        meter.Counter("gossip.messages.received", "{message}",
            "Application messages and requests that this node received and accepted for a handler.", () => counters.Received.Value);
        meter.Counter("gossip.messages.dropped", "{message}",
            "Messages dropped without notice: best-effort messages that could not be sent or handled, and invalid or outdated messages.",
            () => counters.Dropped.Value);
        meter.Counter("gossip.messages.refused", "{message}",
            "Received messages that this node refused, for example because the handler queue was full. The sender is notified.", () => counters.Refused.Value);
        meter.Counter("gossip.messages.duplicates", "{message}",
            "Received messages that were recognised as duplicates and not handled again.", () => counters.Duplicates.Value);
        meter.Counter("gossip.messages.retries", "{message}",
            "Retries for unanswered reliable messages and requests. One retry can cover several messages.", () => counters.Retries.Value);
        meter.Counter("gossip.messages.relayed", "{packet}",
            "Packets that this node forwarded between members that cannot reach each other directly.", () => counters.Relayed.Value);
        meter.Counter("gossip.handlers.errors", "{error}", "Handler calls that threw an exception.", () => counters.HandlerErrors.Value);
        meter.Gauge("gossip.handlers.running", "{handler}", "Handler calls in progress.", () => messages.RunningHandlers);
        meter.Gauge("gossip.messages.pending", "{message}", "Sent reliable messages and requests that are waiting for an answer.", () => messages.InFlight);
        meter.Gauge("gossip.handlers.waiting", "{message}", "Received messages that are queued for a handler.", MessagingInstruments.TypeTag,
            () => messages.WaitingByType.Select(handler => (messages.Instruments.LabelOf(handler.Type), handler.Waiting)));
    }
}
