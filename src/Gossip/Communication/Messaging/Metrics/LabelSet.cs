using System.Collections.Concurrent;

namespace Gossip.Messaging;

/// <summary>
/// Maps values to metric labels, with bounded cardinality: only the first 100 distinct values get their own label. Each label costs memory here and in the
/// monitoring system, and other nodes can send any number of different topics.
/// </summary>
/// <param name="createLabel">Gets the label of a value.</param>
internal sealed class LabelSet<T>(Func<T, string> createLabel)
    where T : notnull
{
    public const int Max = 100;

    /// <summary>The label shared by all values beyond the limit, as in OpenTelemetry's conventions for errors.</summary>
    public const string Other = "_OTHER";

    private readonly ConcurrentDictionary<T, string> _labels = new();
    private int _count;

    public string GetLabel(T value)
    {
        if (_labels.TryGetValue(value, out var label))
        {
            return label;
        }

        var isFull = Volatile.Read(ref _count) >= Max || Interlocked.Increment(ref _count) > Max;
        return isFull ? Other : _labels.GetOrAdd(value, createLabel);
    }
}
