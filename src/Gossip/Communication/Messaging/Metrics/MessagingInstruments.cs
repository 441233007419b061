using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>What is done with a message. The lower-case names are the values of the tag <c>messaging.operation.name</c>.</summary>
internal enum MessageOperation
{
    Send,
    Request,
    Publish,
    Handle,
}

/// <summary>
/// Measures application messages by operation, type and topic (<see cref="MessageSeries"/>). Names and tags follow OpenTelemetry's conventions for messaging.
/// Without a listener, the only cost per message is a check of <see cref="IsEnabled"/>.
/// </summary>
internal sealed class MessagingInstruments
{
    public const string TypeTag = "gossip.message.type";
    public const string TopicTag = "messaging.destination.name";
    public const string OperationTypeTag = "messaging.operation.type";

    private static readonly string[] OperationNames = ["send", "request", "publish", "handle"];
    private static readonly double[] Durations = [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];
    private static readonly long[] Sizes = [64, 256, 1024, 4096, 16384, 65536, 262144, 1048576, 4194304, 33554432];

    private readonly INodeContext _host;
    private readonly SafeInstrument<double> _operations;
    private readonly SafeInstrument<double> _handlers;
    private readonly SafeInstrument<long> _sizes;
    private readonly Instrument _sent;
    private readonly Instrument _consumed;
    private readonly LabelSet<int> _types = new(MessageTypeNames.Describe);
    private readonly LabelSet<string> _topics = new(static topic => UntrustedText.Clean(topic));
    private readonly ConcurrentDictionary<(MessageOperation Operation, string Type, string? Topic), MessageSeries> _series = new();
    private readonly MessageSeries?[] _latest = new MessageSeries?[OperationNames.Length]; // by operation; saves the three lookups of a series

    public MessagingInstruments(INodeContext host)
    {
        _host = host;
        _operations = host.Meter.Histogram(
            "messaging.client.operation.duration", "s", "Time from the start of a send, request or publication until its acknowledgement or reply.", Durations);
        _handlers = host.Meter.Histogram("messaging.process.duration", "s", "Time that handlers took, with their middleware.", Durations);
        _sizes = host.Meter.Histogram("gossip.message.size", "By", "Payloads of sent and received messages.", Sizes);
        _sent = host.Meter.Counter(
            "messaging.client.sent.messages", "{message}", "Sends, requests and publications that the application started.", () => Counts(handled: false));
        _consumed = host.Meter.Counter(
            "messaging.client.consumed.messages", "{message}", "Calls of handlers and subscriptions.", () => Counts(handled: true));
    }

    /// <summary>Whether there is a listener.</summary>
    public bool IsEnabled => _operations.Enabled || _handlers.Enabled || _sizes.Enabled || _sent.Enabled || _consumed.Enabled;

    /// <summary>Gets the value of <see cref="OperationTypeTag"/>.</summary>
    public static string OperationTypeOf(bool isHandler) => isHandler ? "process" : "send";

    /// <summary>Gets the label of a message type.</summary>
    public string LabelOf(int type) => _types.GetLabel(type);

    /// <summary>Gets the label of a topic or a pattern.</summary>
    public string LabelOf(string topic) => _topics.GetLabel(topic);

    /// <summary>Gets the series of an application message, or null without a listener.</summary>
    public MessageSeries? Find(MessageOperation operation, int type, string? topic)
    {
        if (!IsEnabled || type < MessageTypeNumber.FirstLibrary)
        {
            return null;
        }

        if (_latest[(int)operation] is { } latest && latest.Type == type && latest.Topic == topic)
        {
            return latest;
        }

        var series = LookUp(operation, type, topic);
        _latest[(int)operation] = series;
        return series;
    }

    private MessageSeries LookUp(MessageOperation operation, int type, string? topic)
    {
        var key = (operation, Type: LabelOf(type), Topic: topic is null ? null : LabelOf(topic));
        if (_series.TryGetValue(key, out var series))
        {
            return series;
        }

        var tags = new TagList { { "messaging.system", "gossip" }, { "messaging.operation.name", OperationNames[(int)operation] }, { TypeTag, key.Type } };
        tags.Add(OperationTypeTag, OperationTypeOf(operation == MessageOperation.Handle));
        if (key.Topic is not null)
        {
            tags.Add(TopicTag, key.Topic);
        }

        var durations = operation == MessageOperation.Handle ? _handlers : _operations;
        return _series.GetOrAdd(key, new MessageSeries(_host, durations, _sizes, [.. tags]) { Type = type, Topic = topic });
    }

    private IEnumerable<(long, KeyValuePair<string, object?>[])> Counts(bool handled) =>
        _series.Where(pair => (pair.Key.Operation == MessageOperation.Handle) == handled).Select(static pair => (pair.Value.Count, pair.Value.Tags));
}
