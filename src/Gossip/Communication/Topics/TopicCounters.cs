using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Topics;

/// <summary>The counters behind the topic metrics. They count from the start of the node.</summary>
internal sealed class TopicCounters
{
    /// <summary>The number of publications that this node published, including those without subscribers.</summary>
    public Counter Published;

    /// <summary>The number of times that a publication failed over to the next node of a queue group.</summary>
    public Counter Failovers;

    public void Register(NodeMeter meter, GossipTopics topics, MessagingService messages)
    {
        meter.Counter("gossip.topics.published", "{message}", "Publications that this node sent, including those without a subscriber.", () => Published.Value);
        meter.Counter("gossip.topics.delivered", "{message}",
            "Publications handled on this node, counted once for each subscription that handled them.", () => messages.Counters.Delivered.Value);
        meter.Counter("gossip.topics.failovers", "{message}", "Times that a publication was retried on another node of a queue group.",
            () => Failovers.Value);
        meter.Gauge("gossip.topics.subscriptions", "{subscription}", "Distinct subscriptions on this node.", () => topics.SubscriptionCount);
        meter.Gauge("gossip.topics.known", "{member}", "Members whose subscriptions this node knows.", () => topics.KnownMemberCount);
        meter.Gauge("gossip.topics.waiting", "{message}", "Publications that are queued in subscription inboxes, by subscription pattern.",
            MessagingInstruments.TopicTag, () => topics.Inboxes.Select(inbox => (messages.Instruments.LabelOf(inbox.Pattern), inbox.Waiting)));
    }
}
