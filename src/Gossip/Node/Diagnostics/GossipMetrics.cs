using System.Diagnostics.Metrics;
using System.Globalization;
using Gossip.Agreement;
using Gossip.Coordination;
using Gossip.Messaging;
using Gossip.Registers;
using Gossip.Tables;

namespace Gossip.Node;

/// <summary>
/// The instruments of the <c>Gossip</c> meter. Most are observable, so nothing is measured until a listener asks. Histograms record only while there is a
/// listener. Each measurement has the tag <c>gossip.node</c>, which distinguishes several nodes in one process.
/// </summary>
internal sealed class GossipMetrics : IDisposable
{
    public const string MeterName = "Gossip";

    private static readonly InstrumentAdvice<double> RoundTripBuckets =
        new() { HistogramBucketBoundaries = [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5] };

    private readonly GossipNode _node;
    private readonly Meter _meter;
    private readonly Histogram<double> _probeDuration;

    public GossipMetrics(GossipNode node, IMeterFactory? factory)
    {
        var options = new MeterOptions(MeterName);
        _node = node;
        _meter = factory?.Create(options) ?? new Meter(options);
        Messages = new MessagingInstruments(_meter, new MessagingHost(node, node.Time, node.Logger), node.Messages.Types);
        Registers = new RegisterInstruments(_meter, node);

        _meter.CreateObservableGauge("gossip.members", () => Members(node), "{member}", "Known members by state.");
        Gauge(node, "gossip.pump.queue", "{item}",
            "Membership packets and commands that are queued for processing.", static runtime => runtime.Pump.QueueLength);
        Gauge(node, "gossip.connections", "{connection}",
            "Open connections to other nodes, such as TCP or WebSocket connections.", static runtime => runtime.Sockets.Counters.ConnectionsOpen);

        Counter(node, "gossip.suspicions", "{member}",
            "Times that this node saw a member become suspected of having failed.", static runtime => runtime.Counters[MemberState.Suspect]);
        Counter(node, "gossip.deaths", "{member}", "Times that this node saw a member declared dead.", static runtime => runtime.Counters[MemberState.Dead]);
        Counter(node, "gossip.pump.dropped", "{packet}",
            "Received membership datagrams that were dropped because the processing queue was full.", static runtime => runtime.Pump.DatagramsDropped);

        Counter(node, "gossip.datagrams.received", "{packet}", "UDP datagrams received.", static runtime => runtime.Sockets.Counters.DatagramsIn.Value);
        Counter(node, "gossip.network.refused", "{item}",
            "Datagrams and connections refused because their source is outside AllowedNetworks.", _ => node.Gate.Refused);
        Counter(node, "gossip.tls.refused", "{connection}", "Failed TLS connections: a certificate was refused, or one side has no TLS.", static runtime =>
            runtime.Sockets.Counters.TlsRefused.Value);
        Counter(node, "gossip.datagrams.sent", "{packet}", "UDP datagrams sent.", static runtime => runtime.Sockets.Counters.DatagramsOut.Value);
        Counter(node, "gossip.datagrams.dropped", "{packet}", "Datagrams that the local host could not send.", static runtime =>
            runtime.Sockets.Counters.DatagramsDropped.Value);
        Counter(node, "gossip.datagrams.received.bytes", "By",
            "Bytes received in UDP datagrams.", static runtime => runtime.Sockets.Counters.DatagramBytesIn.Value);
        Counter(node, "gossip.datagrams.sent.bytes", "By", "Bytes sent in UDP datagrams.", static runtime => runtime.Sockets.Counters.DatagramBytesOut.Value);
        Counter(node, "gossip.frames.received", "{packet}",
            "Frames (packets on connections) received.", static runtime => runtime.Sockets.Counters.FramesIn.Value);
        Counter(node, "gossip.frames.sent", "{packet}", "Frames (packets on connections) sent.", static runtime => runtime.Sockets.Counters.FramesOut.Value);
        Counter(node, "gossip.frames.undeliverable", "{packet}",
            "Frames that were not sent, because the connection could not be opened or was lost.",
            static runtime => runtime.Sockets.Counters.FramesUndeliverable.Value);

        Counter(node, "gossip.hooks.dropped", "{event}", "Events that were dropped because a hook was too slow.", _ => node.Hooks.Dropped);

        _probeDuration = _meter.CreateHistogram("gossip.probe.duration", "s", "Round-trip time of answered probes.", tags: null, RoundTripBuckets);
        AddProbeInstruments(node);
        AddJoinInstruments(node);
        AddRegisterInstruments(node);
        AddEncryptionInstruments(node);
        AddMessageInstruments(node);
        AddTopicInstruments(node);
        AddStreamInstruments(node);
        AddBroadcastInstruments(node);
        AddLockInstruments(node);
    }

    public MessagingInstruments Messages { get; }

    public RegisterInstruments Registers { get; }

    public static KeyValuePair<string, object?> NodeTag(NodeRuntime runtime) =>
        new("gossip.node", runtime.Identity.Instance.Id.ToString(null, CultureInfo.InvariantCulture));

    /// <summary>Records the round trip of a probe.</summary>
    public void OnProbe(TimeSpan roundTrip)
    {
        if (_probeDuration.Enabled)
        {
            _probeDuration.Record(roundTrip.TotalSeconds, NodeTag(_node.Runtime));
        }
    }

    public void Dispose() => _meter.Dispose();

    private void AddProbeInstruments(GossipNode node)
    {
        Counter(node, "gossip.suspicions.refuted", "{member}", "Suspected members that turned out to be alive: false alarms.", static runtime =>
            runtime.Counters.Refuted);
        Counter(node, "gossip.probes.sent", "{probe}",
            "Probes that this node started, to check whether a member is alive.", static runtime => runtime.Probes.Sent);
        Counter(node, "gossip.probes.failed", "{probe}",
            "Probes that got no answer, either directly or through other members.", static runtime => runtime.Probes.Failed);
        Gauge(node, "gossip.health.score", "{score}",
            "This node's health score, from 0 (healthy) to 8. It rises when the node misses replies.", static runtime => runtime.Pump.HealthScore);
    }

    private void AddJoinInstruments(GossipNode node)
    {
        Gauge(node, "gossip.seeds", "{seed}", "Seed addresses that this node uses to find the cluster.", static runtime => runtime.Seeds.Count);
        _meter.CreateObservableCounter(
            "gossip.joins",
            () => node.RuntimeOrNull is { } runtime
                ? runtime.Joiner.Outcomes.Where(static join => join.Count > 0)
                    .Select(join => new Measurement<long>(join.Count, NodeTag(runtime), new("gossip.outcome", join.Outcome.ToString())))
                : [],
            "{attempt}",
            "Attempts to join the cluster through an address, by outcome. The outcome None means success.");
    }

    private void AddRegisterInstruments(GossipNode node)
    {
        _meter.CreateObservableGauge("gossip.table.voters", () => MeasureRegisters(node, Voters), "{node}", "Voters by state, as far as this node knows.");
        _meter.CreateObservableGauge("gossip.table.voters.missing",
            () => MeasureRegisters(node, static (table, tags) => [new(table.PollStatus()?.MissingVoters ?? 0, tags)]), "{node}",
            "Voters that are not serving, as far as this node knows.");
        _meter.CreateObservableGauge("gossip.table.majority",
            () => MeasureRegisters(node, static (table, tags) => [new(table.PollStatus()?.HasQuorum == true ? 1L : 0, tags)]), "{majority}",
            "1 if a majority of the voters is available as far as this node knows, and 0 otherwise.");
        _meter.CreateObservableGauge("gossip.table.coordinator",
            () => MeasureRegisters(node, static (table, tags) => [new(table.PollStatus()?.IsCoordinator == true ? 1L : 0, tags)]), "{coordinator}",
            "1 if this node is the coordinator, which commits all changes, and 0 otherwise.");
        _meter.CreateObservableCounter("gossip.table.elections", () => MeasureRegisters(node, static (table, tags) => [new(table.Elections, tags)]), "{change}",
            "Times that this node became the coordinator.");
        _meter.CreateObservableCounter("gossip.table.commits",
            () => MeasureRegisters(node, static (table, tags) => [new(table.Known?.State.Height ?? 0, tags)]), "{commit}",
            "Latest version number of the table or lock store that this node knows. It rises as changes are committed.");
        _meter.CreateObservableGauge("gossip.table.size", () => MeasureRegisters(node, static (table, tags) => [new(Size(table.Known?.State), tags)]), "By",
            "Size of the data in the table or lock store. The limit for each is 3 MiB.");

        static IEnumerable<Measurement<long>> Voters(AgreementHost table, KeyValuePair<string, object?>[] tags) =>
            table.PollStatus() is { } status
                ? status.Acceptors.CountBy(static voter => voter.State)
                    .Select(group => new Measurement<long>(group.Value, [.. tags, new("gossip.state", group.Key.ToString())]))
                : [];

        static long Size(IRegisterState? state) => state switch
        {
            TableState table => table.SizeInBytes,
            CoordinationState locks => locks.Bytes,
            _ => 0,
        };
    }

    private static IEnumerable<Measurement<long>> MeasureRegisters(
        GossipNode node, Func<AgreementHost, KeyValuePair<string, object?>[], IEnumerable<Measurement<long>>> measure)
    {
        if (node.RuntimeOrNull is not { Table: { } table } runtime)
        {
            return [];
        }

        var tableMeasurements = measure(table.Agreement, [NodeTag(runtime), RegisterInstruments.Tag(RegisterRole.Table)]);
        return runtime.Coordination?.Host is { } locks
            ? [.. tableMeasurements, .. measure(locks.Agreement, [NodeTag(runtime), RegisterInstruments.Tag(RegisterRole.Coordination)])]
            : tableMeasurements;
    }

    private void AddEncryptionInstruments(GossipNode node)
    {
        Counter(node, "gossip.seal.sealed", "{packet}", "Packets that were encrypted.", static runtime => runtime.Seals.Sealed.Value);
        Counter(node, "gossip.seal.opened", "{packet}", "Packets that were decrypted.", static runtime => runtime.Seals.Opened.Value);
        _meter.CreateObservableCounter("gossip.seal.refused", () => MeasureRefusedPackets(node), "{packet}",
            "Received packets that were unencrypted, could not be decrypted or were replayed, by reason.");
    }

    private static IEnumerable<Measurement<long>> MeasureRefusedPackets(GossipNode node)
    {
        if (node.RuntimeOrNull is not { } runtime)
        {
            return [];
        }

        var seals = runtime.Seals;
        return
        [
            Reason("unsealed", seals.Unsealed.Value),
            Reason("unknown_key", seals.UnknownKey.Value),
            Reason("bad_tag", seals.BadTag.Value),
            Reason("replay", seals.Replayed.Value),
        ];

        Measurement<long> Reason(string reason, long count) => new(count, NodeTag(runtime), new KeyValuePair<string, object?>("gossip.reason", reason));
    }

    private void AddMessageInstruments(GossipNode node)
    {
        var counters = node.Messages.Counters;
        Counter(node, "gossip.messages.sent", "{message}",
            "Application messages and requests sent, counted once per target. A broadcast by gossip counts once.", _ => counters.Sent);
        Counter(node, "gossip.messages.received", "{message}",
            "Application messages and requests that this node received and accepted for a handler.", _ => counters.Received);
        Counter(node, "gossip.messages.dropped", "{message}",
            "Messages dropped without notice: best-effort messages that could not be sent or handled, and invalid or outdated messages.",
            _ => counters.Dropped);
        Counter(node, "gossip.messages.refused", "{message}",
            "Received messages that this node refused, for example because the handler queue was full. The sender is notified.", _ => counters.Refused);
        Counter(node, "gossip.messages.duplicates", "{message}",
            "Received messages that were recognised as duplicates and not handled again.", _ => counters.Duplicates);
        Counter(node, "gossip.messages.retries", "{message}",
            "Retries for unanswered reliable messages and requests. One retry can cover several messages.", _ => counters.Retries);
        Counter(node, "gossip.messages.relayed", "{packet}",
            "Packets that this node forwarded between members that cannot reach each other directly.", _ => counters.Relayed);
        Counter(node, "gossip.handlers.errors", "{error}", "Handler calls that threw an exception.", _ => counters.HandlerErrors);
        _meter.CreateObservableGauge("gossip.handlers.waiting", () => Waiting(node), "{message}", "Received messages that are queued for a handler.");
        Gauge(node, "gossip.handlers.running", "{handler}", "Handler calls in progress.", _ => node.Messages.RunningHandlers);
        Gauge(node, "gossip.messages.pending", "{message}", "Sent reliable messages and requests that are waiting for an answer.", _ => node.Messages.InFlight);
    }

    private void AddTopicInstruments(GossipNode node)
    {
        var counters = node.Topics.Counters;
        Counter(node, "gossip.topics.published", "{message}",
            "Publications that this node sent, including those without a subscriber.", _ => counters.Published);
        Counter(node, "gossip.topics.delivered", "{message}",
            "Publications handled on this node, counted once for each subscription that handled them.", _ => counters.Delivered);
        Counter(node, "gossip.topics.failovers", "{message}",
            "Times that a publication was retried on another node of a queue group.", _ => counters.Failovers);
        Gauge(node, "gossip.topics.subscriptions", "{subscription}", "Distinct subscriptions on this node.", _ => node.Topics.SubscriptionCount);
        _meter.CreateObservableGauge("gossip.topics.waiting", () => WaitingInInboxes(node), "{message}",
            "Publications that are queued in subscription inboxes, by subscription pattern.");
        Gauge(node, "gossip.topics.known", "{member}", "Members whose subscriptions this node knows.", _ => node.Topics.KnownMemberCount);
    }

    private void AddStreamInstruments(GossipNode node)
    {
        var counters = node.Streams.Counters;
        Gauge(node, "gossip.streams", "{stream}", "Streams that are open or opening.", _ => node.Streams.Count);
        Counter(node, "gossip.streams.opened", "{stream}", "Outgoing streams that another node accepted.", _ => counters.Opened.Value);
        Counter(node, "gossip.streams.accepted", "{stream}", "Incoming streams that this node accepted.", _ => counters.Accepted.Value);
        Counter(node, "gossip.streams.refused", "{stream}", "Incoming streams that this node refused.", _ => counters.Refused.Value);
        Counter(node, "gossip.streams.aborted", "{stream}", "Streams that were aborted instead of being closed normally.", _ => counters.Aborted.Value);
        Counter(node, "gossip.streams.received.bytes", "By", "Bytes received on streams.", _ => counters.BytesIn.Value);
        Counter(node, "gossip.streams.sent.bytes", "By", "Bytes sent on streams.", _ => counters.BytesOut.Value);
    }

    private void AddLockInstruments(GossipNode node)
    {
        var usage = node.Locks.Usage;
        Gauge(node, "gossip.locks.held", "{lock}", "Locks and leaderships that this node holds.", _ => usage.Held);
        Gauge(node, "gossip.locks.waiting", "{request}", "This node's lock requests that are waiting to be granted.", _ => usage.Waiting);
        Counter(node, "gossip.locks.acquired", "{lock}", "Locks and leaderships that this node acquired.", _ => usage.Acquired);
        _meter.CreateObservableCounter(
            "gossip.locks.waited", () => Measure(node, _ => usage.Waited.TotalSeconds), "s", "Total time that this node waited for the locks it acquired.");
        Counter(node, "gossip.locks.renewals", "{renewal}",
            "Renewals of this node's lease. If the lease expires, the node loses all its locks.", static runtime => runtime.Coordination?.Host?.Renewals ?? 0);
        Counter(node, "gossip.locks.lost", "{lock}", "Locks that this node lost before it released them.", _ => usage.Lost);
    }

    private void AddBroadcastInstruments(GossipNode node)
    {
        Counter(node, "gossip.broadcasts.sent", "{message}",
            "Broadcasts (best-effort messages to all members) that this node sent by gossip.", static runtime => runtime.Counters.BroadcastsSent);
        Counter(node, "gossip.broadcasts.received", "{message}",
            "Broadcasts received from other nodes.", static runtime => runtime.Counters.BroadcastsReceived);
        Gauge(node, "gossip.broadcasts.kept", "{message}",
            "Recent broadcasts that this node keeps, so that it can resend them to members that missed them.",
            static runtime => runtime.BroadcastCounters.Kept);
        Gauge(node, "gossip.broadcasts.kept.bytes", "By",
            "Total size of the recent broadcasts that this node keeps.", static runtime => runtime.BroadcastCounters.KeptBytes);
        Counter(node, "gossip.broadcasts.dropped", "{message}",
            "Broadcasts that this node stopped keeping early, because its buffer for them was full.", static runtime => runtime.BroadcastCounters.Dropped);
        Counter(node, "gossip.broadcasts.repaired", "{message}",
            "Broadcasts that this node missed at first, and later fetched from another member.", static runtime => runtime.BroadcastCounters.Repaired);
        Counter(node, "gossip.broadcasts.fetched", "{message}",
            "Large broadcasts that this node fetched after another node announced them.", static runtime => runtime.BroadcastCounters.Fetched);
        Counter(node, "gossip.broadcasts.served", "{message}",
            "Broadcasts that this node sent to members that requested them.", static runtime => runtime.BroadcastCounters.Served);
    }

    private void Counter(GossipNode node, string name, string unit, string description, Func<NodeRuntime, long> read) =>
        _meter.CreateObservableCounter(name, () => Measure(node, read), unit, description);

    private void Gauge(GossipNode node, string name, string unit, string description, Func<NodeRuntime, long> read) =>
        _meter.CreateObservableGauge(name, () => Measure(node, read), unit, description);

    private static IEnumerable<Measurement<T>> Measure<T>(GossipNode node, Func<NodeRuntime, T> read)
        where T : struct => node.RuntimeOrNull is { } runtime ? [new Measurement<T>(read(runtime), NodeTag(runtime))] : [];

    private IEnumerable<Measurement<long>> Waiting(GossipNode node) => node.RuntimeOrNull is { } runtime
        ? node.Messages.WaitingByType
            .GroupBy(handler => Messages.LabelOf(handler.Type), static handler => (long)handler.Waiting, StringComparer.Ordinal)
            .Select(type => new Measurement<long>(type.Sum(), NodeTag(runtime), new KeyValuePair<string, object?>(MessagingInstruments.TypeTag, type.Key)))
        : [];

    private IEnumerable<Measurement<long>> WaitingInInboxes(GossipNode node) => node.RuntimeOrNull is { } runtime
        ? node.Topics.Inboxes
            .GroupBy(inbox => Messages.LabelOf(inbox.Pattern), static inbox => (long)inbox.Waiting, StringComparer.Ordinal)
            .Select(pattern =>
                new Measurement<long>(pattern.Sum(), NodeTag(runtime), new KeyValuePair<string, object?>(MessagingInstruments.TopicTag, pattern.Key)))
        : [];

    private static IEnumerable<Measurement<long>> Members(GossipNode node)
    {
        if (node.RuntimeOrNull is not { } runtime)
        {
            yield break;
        }

        foreach (var group in runtime.Views.Current.Members.GroupBy(member => member.State))
        {
            yield return new Measurement<long>(group.Count(), NodeTag(runtime), new KeyValuePair<string, object?>("gossip.state", group.Key.ToString()));
        }
    }
}
