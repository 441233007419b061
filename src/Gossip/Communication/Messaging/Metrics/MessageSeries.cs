using System.Diagnostics;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>
/// The calls that have the same labels. All are counted. Recording a call in the histograms costs about as much as sending it, so they get all failures, the
/// first <see cref="FullRate"/> calls of each second, and a sample of the rest. Thread-safe: a race only shifts the sample.
/// </summary>
internal sealed class MessageSeries(INodeContext host, SafeInstrument<double> durations, SafeInstrument<long> sizes, KeyValuePair<string, object?>[] tags)
{
    public const int FullRate = 1000;

    /// <summary>The distance between sampled calls. A prime, so that calls which repeat in a cycle are all sampled in turn.</summary>
    public const int Stride = 127;

    private long _count;
    private long _sampledUpTo = FullRate;
    private Instant _secondEndsAt = Instant.LongAgo;

    /// <summary>The type of the first call. Others can differ, if they share the label of all types beyond the limit.</summary>
    public required int Type { get; init; }

    /// <inheritdoc cref="Type"/>
    public required string? Topic { get; init; }

    public KeyValuePair<string, object?>[] Tags => tags;

    public long Count => Volatile.Read(ref _count);

    /// <summary>Whether the next call goes into the histograms.</summary>
    public bool IsSampleDue => IsInSample(Count + 1);

    /// <summary>Counts a call, and returns whether it goes into the histograms.</summary>
    public bool CountCall() => IsInSample(Interlocked.Increment(ref _count));

    /// <summary>Counts a call. Only a sampled call reads the clock. Another one, if it fails, counts from <paramref name="roughStart"/>.</summary>
    public CallMeasurement Begin(int size, Instant roughStart) =>
        CountCall() ? new(this, host.TimeProvider.GetInstant(), size, IsSampled: true) : new(this, roughStart, size, IsSampled: false);

    public void Record(Instant started, int size, string? error)
    {
        var now = host.TimeProvider.GetInstant();
        if (now >= _secondEndsAt)
        {
            _secondEndsAt = now + TimeSpan.FromSeconds(1);
            _sampledUpTo = Count + FullRate;
        }

        var all = new TagList(tags) { host.Meter.NodeTag };
        sizes.Record(size, all);
        if (error is not null)
        {
            all.Add("error.type", error);
        }

        durations.Record((now - started).TotalSeconds, all);
    }

    private bool IsInSample(long number) => number <= _sampledUpTo || number % Stride == 0;
}

/// <summary>A running call of a <see cref="MessageSeries"/>. The default value measures nothing.</summary>
internal readonly record struct CallMeasurement(MessageSeries? Series, Instant Started, int Size, bool IsSampled)
{
    /// <summary>Takes over the duty to end a measurement. A sampled one stays, because its exemplar needs the execution context of the caller.</summary>
    public static CallMeasurement TakeOver(ref CallMeasurement measurement, Instant now)
    {
        if (measurement.IsSampled)
        {
            return default;
        }

        var taken = measurement with { Started = now };
        measurement = default;
        return taken;
    }

    /// <summary>Ends the call. <paramref name="error"/> is the kind of its failure, or null.</summary>
    public void End(string? error)
    {
        if (IsSampled || error is not null)
        {
            Series?.Record(Started, Size, error);
        }
    }
}
