using Gossip.Security;
using Gossip.Swim;
using Gossip.Transport;

namespace Gossip.Runtime;

/// <summary>The instruments of membership, the network, encryption and broadcasts.</summary>
internal static class RuntimeMetrics
{
    public static void Register(NodeMeter meter, NodeRuntime runtime)
    {
        AddMembership(meter, runtime, runtime.Counters);
        AddNetwork(meter, runtime.Sockets.Counters, runtime.Seals);
        AddBroadcasts(meter, runtime.Counters, runtime.BroadcastCounters);
    }

    private static void AddMembership(NodeMeter meter, NodeRuntime runtime, NodeCounters counters)
    {
        meter.Gauge("gossip.members", "{member}", "Known members by state.", "gossip.state",
            () => runtime.Views.Current.Members.Select(static member => (member.State.ToString(), 1)));
        meter.Gauge("gossip.pump.queue", "{item}", "Membership packets and commands that are queued for processing.", () => runtime.Pump.QueueLength);
        meter.Counter("gossip.suspicions", "{member}", "Times that this node saw a member become suspected of having failed.", () => counters.Suspicions.Value);
        meter.Counter("gossip.deaths", "{member}", "Times that this node saw a member declared dead.", () => counters.Deaths.Value);
        meter.Counter("gossip.pump.dropped", "{packet}",
            "Received membership datagrams that were dropped because the processing queue was full.", () => runtime.Pump.DatagramsDropped);
        meter.Counter("gossip.suspicions.refuted", "{member}", "Suspected members that turned out to be alive: false alarms.", () => counters.Refuted.Value);
        meter.Counter("gossip.probes.sent", "{probe}", "Probes that this node started, to check whether a member is alive.", () => runtime.Probes.Sent);
        meter.Counter("gossip.probes.failed", "{probe}", "Probes that got no answer, either directly or through other members.", () => runtime.Probes.Failed);
        meter.Gauge("gossip.health.score", "{score}",
            "This node's health score, from 0 (healthy) to 8. It rises when the node misses replies.", () => runtime.Pump.HealthScore);
        meter.Gauge("gossip.seeds", "{seed}", "Seed addresses that this node uses to find the cluster.", () => runtime.Seeds.Count);
        meter.Counter<long>("gossip.joins", "{attempt}", "Attempts to join the cluster through an address, by outcome. The outcome None means success.",
            () => [.. runtime.Joiner.Outcomes.Where(static join => join.Count > 0).Select(static join => Tagged(join.Count, "gossip.outcome", join.Outcome))]);

        var probes = meter.Histogram(
            "gossip.probe.duration", "s", "Round-trip time of answered probes.",
            [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5]);
        runtime.Probes.Answered = roundTrip => probes.Record(roundTrip.TotalSeconds, new() { meter.NodeTag });
    }

    private static void AddNetwork(NodeMeter meter, TransportCounters sockets, SealCounters seals)
    {
        meter.Gauge("gossip.connections", "{connection}",
            "Open connections to other nodes, such as TCP or WebSocket connections.", () => sockets.ConnectionsOpen);
        meter.Counter("gossip.datagrams.received", "{packet}", "UDP datagrams received.", () => sockets.DatagramsIn.Value);
        meter.Counter("gossip.tls.refused", "{connection}",
            "Failed TLS connections: a certificate was refused, or one side has no TLS.", () => sockets.TlsRefused.Value);
        meter.Counter("gossip.datagrams.sent", "{packet}", "UDP datagrams sent.", () => sockets.DatagramsOut.Value);
        meter.Counter("gossip.datagrams.dropped", "{packet}", "Datagrams that the local host could not send.", () => sockets.DatagramsDropped.Value);
        meter.Counter("gossip.datagrams.received.bytes", "By", "Bytes received in UDP datagrams.", () => sockets.DatagramBytesIn.Value);
        meter.Counter("gossip.datagrams.sent.bytes", "By", "Bytes sent in UDP datagrams.", () => sockets.DatagramBytesOut.Value);
        meter.Counter("gossip.frames.received", "{packet}", "Frames (packets on connections) received.", () => sockets.FramesIn.Value);
        meter.Counter("gossip.frames.sent", "{packet}", "Frames (packets on connections) sent.", () => sockets.FramesOut.Value);
        meter.Counter("gossip.frames.undeliverable", "{packet}",
            "Frames that were not sent, because the connection could not be opened or was lost.", () => sockets.FramesUndeliverable.Value);
        meter.Counter("gossip.seal.sealed", "{packet}", "Packets that were encrypted.", () => seals.Sealed.Value);
        meter.Counter("gossip.seal.opened", "{packet}", "Packets that were decrypted.", () => seals.Opened.Value);
        meter.Counter<long>("gossip.seal.refused", "{packet}", "Received packets that were unencrypted, could not be decrypted or were replayed, by reason.",
            () =>
            [
                Tagged(seals.Unsealed.Value, "gossip.reason", "unsealed"),
                Tagged(seals.UnknownKey.Value, "gossip.reason", "unknown_key"),
                Tagged(seals.BadTag.Value, "gossip.reason", "bad_tag"),
                Tagged(seals.Replayed.Value, "gossip.reason", "replay"),
            ]);
    }

    private static void AddBroadcasts(NodeMeter meter, NodeCounters counters, BroadcastCounters broadcasts)
    {
        meter.Counter("gossip.broadcasts.sent", "{message}",
            "Broadcasts (best-effort messages to all members) that this node sent by gossip.", () => counters.BroadcastsSent.Value);
        meter.Counter("gossip.broadcasts.received", "{message}", "Broadcasts received from other nodes.", () => counters.BroadcastsReceived.Value);
        meter.Gauge("gossip.broadcasts.kept", "{message}",
            "Recent broadcasts that this node keeps, so that it can resend them to members that missed them.", () => broadcasts.Kept);
        meter.Gauge("gossip.broadcasts.kept.bytes", "By", "Total size of the recent broadcasts that this node keeps.", () => broadcasts.KeptBytes);
        meter.Counter("gossip.broadcasts.dropped", "{message}",
            "Broadcasts that this node stopped keeping early, because its buffer for them was full.", () => broadcasts.Dropped.Value);
        meter.Counter("gossip.broadcasts.repaired", "{message}",
            "Broadcasts that this node missed at first, and later fetched from another member.", () => broadcasts.Repaired.Value);
        meter.Counter("gossip.broadcasts.fetched", "{message}",
            "Large broadcasts that this node fetched after another node announced them.", () => broadcasts.Fetched.Value);
        meter.Counter("gossip.broadcasts.served", "{message}", "Broadcasts that this node sent to members that requested them.", () => broadcasts.Served.Value);
    }

    private static (long, KeyValuePair<string, object?>[]) Tagged(long value, string tag, object label) => (value, [new(tag, label.ToString())]);
}
