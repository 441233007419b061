using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Globalization;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>
/// Measures application messages by type and topic. Names and tags follow OpenTelemetry's conventions for messaging. Without a listener, the only cost per
/// message is a check of <see cref="IsEnabled"/>.
/// </summary>
internal sealed class MessagingInstruments
{
    public const string TypeTag = "gossip.message.type";
    public const string TopicTag = "messaging.destination.name";

    private static readonly double[] Durations = [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];
    private static readonly long[] Sizes = [64, 256, 1024, 4096, 16384, 65536, 262144, 1048576, 4194304, 33554432];

    private readonly INodeContext _host;
    private readonly Histogram<double> _operations;
    private readonly Histogram<double> _handlers;
    private readonly Histogram<long> _sizes;
    private readonly LabelSet<int> _types;
    private readonly LabelSet<string> _topics = new(static topic => UntrustedText.Clean(topic));

    public MessagingInstruments(INodeContext host, MessageTypeRegistry types)
    {
        _host = host;
        _types = new LabelSet<int>(
            number => types.Find(number)?.Name
                ?? (number == MessageTypeNumber.Publication ? nameof(MessageTypeNumber.Publication) : number.ToString(CultureInfo.InvariantCulture)));
        _operations = host.Meter.Histogram(
            "messaging.client.operation.duration", "s", "Time from the start of a send, request or publication until its acknowledgement or reply.", Durations);
        _handlers = host.Meter.Histogram("messaging.process.duration", "s", "Time that handlers took, with their middleware.", Durations);
        _sizes = host.Meter.Histogram("gossip.message.size", "By", "Payloads of sent and received messages.", Sizes);
    }

    /// <summary>Whether there is a listener.</summary>
    public bool IsEnabled => _operations.Enabled || _handlers.Enabled || _sizes.Enabled;

    /// <summary>Gets the label of a message type.</summary>
    public string LabelOf(int type) => _types.GetLabel(type);

    /// <summary>Gets the label of a topic or a pattern.</summary>
    public string LabelOf(string topic) => _topics.GetLabel(topic);

    /// <summary>Measures a send, request or publication that the application started.</summary>
    /// <param name="sending">Starts the operation.</param>
    /// <param name="errorOf">Gets the error type of a failed result, or null for a successful result.</param>
    /// <param name="operation">The name of the operation.</param>
    /// <param name="type">The message type number.</param>
    /// <param name="size">The size of the payload in bytes.</param>
    /// <param name="topic">The topic, or null.</param>
    public async ValueTask<T> MeasureAsync<T>(Func<ValueTask<T>> sending, Func<T, string?> errorOf, string operation, int type, int size, string? topic = null)
    {
        var started = _host.TimeProvider.GetTicks();
        string? error = null;
        try
        {
            var result = await sending().ConfigureAwait(false);
            error = errorOf(result);
            return result;
        }
        catch (Exception e)
        {
            error = e.GetType().FullName;
            throw;
        }
        finally
        {
            Record(_operations, started, operation, type, size, topic, error);
        }
    }

    /// <summary>Records a message that a handler of this node has processed.</summary>
    public void OnHandled(MessageContext message, long started, SendOutcome outcome) =>
        Record(_handlers, started, "handle", message.Type, message.Size, message.Topic, outcome == SendOutcome.Handled ? null : outcome.ToString());

    private void Record(Histogram<double> durations, long started, string operation, int type, int size, string? topic, string? error)
    {
        var tags = new TagList
        {
            { "messaging.system", "gossip" },
            { "messaging.operation.name", operation },
            { TypeTag, LabelOf(type) },
            _host.Meter.NodeTag,
        };
        if (topic is not null)
        {
            tags.Add(TopicTag, LabelOf(topic));
        }

        _sizes.Record(size, tags);
        if (error is not null)
        {
            tags.Add("error.type", error);
        }

        durations.Record(_host.TimeProvider.Since(started).TotalSeconds, tags);
    }
}
